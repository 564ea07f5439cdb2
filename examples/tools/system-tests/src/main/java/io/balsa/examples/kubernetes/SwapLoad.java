package io.balsa.examples.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.WriteLoad;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.Startup;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** An API server that is never restarted, and clients that create keys through it and in the store itself. */
final class SwapLoad implements AutoCloseable {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";

  private static final int VALUE_BYTES = 4_000;
  private static final int VALUES_PER_TXN = 50;
  private static final int WRITERS = 6;

  private final Cluster store;
  private final ControlPlaneSpec spec;
  private final String apiUrl;
  private final ApiClient api;
  private final Map<String, Long> revisions = new ConcurrentHashMap<>();
  private final Map<String, WriteLoad> loads = new ConcurrentSkipListMap<>();
  private final ExitHook exitHook = new ExitHook("stop-api-server", this::stop);
  private volatile @Nullable BackgroundProgram apiServer;

  SwapLoad(Cluster store, ControlPlaneSpec spec, ControlPlaneKeys keys) {
    this.store = store;
    this.spec = spec;
    this.apiUrl = ControlPlane.localUrl(spec.port());
    this.api = new ApiClient(apiUrl, keys.authority().forHttp(keys.admin()));
  }

  /** Writes incompressible values, and compacts the history. */
  void fill(int megabytes) {
    StoreClient client = store.awaitLeader().client();
    byte[] value = new byte[VALUE_BYTES];
    for (long key = 0; key < megabytes * 1_000_000L / VALUE_BYTES; key += VALUES_PER_TXN) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = 0; i < VALUES_PER_TXN; i++) {
        ThreadLocalRandom.current().nextBytes(value);
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("/data/" + (key + i)))
            .setValue(ByteString.copyFrom(value));
      }
      client.kv().txn(txn.build());
    }
    long revision = Await.done(client.put("/data/0", "replaced"));
    client.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  void start(List<String> apiServerCommand) {
    exitHook.register();
    String name = KubernetesPrograms.API_SERVER;
    apiServer = BackgroundProgram.start(name, apiServerCommand, spec.logFile(name));
    apiServer.awaitReady(() -> api.isOk(apiUrl + "/readyz"));
    long start = System.nanoTime();
    loads.put(
        "through the API server",
        WriteLoad.openLoop(
            WRITERS, Duration.ofMillis(50), (writer, number) -> createConfigMap("map-" + number)));
    loads.put("directly", WriteLoad.closedLoop(WRITERS, Duration.ofMillis(100), this::put));
    loads.values().forEach(load -> load.awaitAcknowledged(start, Startup.PATIENCE));
  }

  private void createConfigMap(String name) throws IOException {
    JsonObject created = api.create(CONFIG_MAPS, Map.of("metadata", Map.of("name", name)));
    long revision = created.getAsJsonObject("metadata").get("resourceVersion").getAsLong();
    revisions.put("/registry/configmaps/default/" + name, revision);
  }

  private void put(int writer, int number) {
    String key = "/registry/direct/" + number;
    revisions.put(key, Await.done(store.member(writer % spec.members()).client().put(key, key)));
  }

  AcknowledgedWrites acknowledged() {
    return new AcknowledgedWrites(revisions);
  }

  /**
   * Waits until writes and the API server's watch work with the members that were just launched, and ends the load.
   * Prints the longest pause after {@code since}, a value of {@link System#nanoTime}.
   */
  void finish(long since, Narrator narrator) throws IOException {
    long launched = System.nanoTime();
    // Wait for writes instead of polling the members' health, which would slow down their start.
    Await.until(
        "writes succeed again",
        Startup.PATIENCE,
        () -> {
          Await.pause(Duration.ofMillis(200));
          return store.running().size() < spec.members()
              || loads.values().stream()
                  .allMatch(load ->
                      load.attempts().stream()
                          .anyMatch(
                              write -> write.isAcknowledged() && write.start() - launched > 0));
        });
    store.awaitReady(store.members());
    createConfigMap("watched");
    Await.until(
        "the API server's cache contains a new object",
        Startup.PATIENCE,
        () -> api.isOk(apiUrl + CONFIG_MAPS + "/watched?resourceVersion=0"));
    long end = System.nanoTime();
    narrator.step("Balsa", "the API server writes and watches without a restart");
    loads.forEach((path, load) -> {
      load.stop();
      Duration pause = WriteLoad.longestGap(load.attempts(), since, end);
      narrator.highlight(
          "pause",
          "%,d ms %s; %,d ms after the last start",
          pause.toMillis(),
          path,
          WriteLoad.longestGap(load.attempts(), launched, end).toMillis());
    });
    stop();
  }

  private void stop() {
    loads.values().forEach(WriteLoad::close);
    BackgroundProgram started = apiServer;
    if (started != null) {
      started.process().kill();
      started.awaitExit();
    }
  }

  @Override
  public void close() {
    stop();
    exitHook.remove();
  }
}
