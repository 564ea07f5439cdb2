package io.balsa.examples.billing;

import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimEndpoints;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs the service in simulated pods. */
final class BillingTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final World world = new World(Long.getLong("sim.first", 1));
  private final SimNetwork network =
      new SimNetwork(world, SimNetwork.Quality.random(world, World.MILLI));
  private final Map<Integer, SimDisk> volumes = new HashMap<>();
  private final Map<Integer, RaftServer> pods = new HashMap<>();
  private final List<Long> tokens = new ArrayList<>();
  private long busyUntil;

  @Test
  void chargesNeverOverlapThroughScalingAndLostVolume() {
    world.runAndClose(() -> {
      IntStream.range(0, 5).forEach(pod -> start(pod, 3));
      pod(0).admin().bootstrap();
      awaitCharges();
      rollOut(5);
      rollOut(3);
      Stream.of(3, 4).forEach(pod -> volume(pod).losePower());
      volume(0).wipe();
      start(0, 3);
      pod(0).admin().awaitReady(PATIENCE);
      volume(1).losePower(); // The majority now needs the replaced pod.
      awaitCharges();
    });
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void chargeGivesUpWhileTheCustomerIsLocked() {
    world.runAndClose(() -> {
      start(0, 1);
      pod(0).admin().bootstrap();
      world.join(pod(0).locks().acquire("bob"));
      var charge = new Billing(pod(0).locks(), Billing.bank()).charge("bob");
      world.sleep(11 * SECOND);
      assertThat(charge).isCompletedExceptionally();
    });
  }

  /**
   * Changes the number of hosts by a rolling restart, as Kubernetes would: from the last pod to the first, each after the
   * previous one is ready.
   */
  private void rollOut(int hosts) {
    for (int number : List.of(4, 3, 2, 1, 0)) {
      volume(number).losePower();
      start(number, hosts);
      world.await(() -> pod(number).whyNotReady().isEmpty(), PATIENCE.toNanos());
      assertThat(pod(number).whyNotReady()).as(name(number)).isEmpty();
    }
    pod(0).admin().awaitReady(PATIENCE);
    assertThat(pod(0).admin().status().hosts()).hasSize(hosts);
    awaitCharges();
  }

  /** Starts the server of a pod with the settings that the Spring Boot starter would use. */
  private void start(int number, int hosts) {
    SimProcess process = world.newProcess(name(number));
    Disk files = volume(number).mount(process);
    RaftServer.Builder builder =
        RaftServer.builder(name(number), Path.of("/data"), seed(number))
            .hosts(
                IntStream.range(0, hosts)
                    .mapToObj(BillingTest::seed)
                    .collect(Collectors.joining(",")))
            .refillEmptyDirectory()
            .network(new SimEndpoints(network, process))
            .environment(process, files)
            .logStore(path -> FileLogStore.on(files, path, 64 << 10));
    RaftServer server = world.join(CompletableFuture.supplyAsync(builder::start, process::spawn));
    pods.put(number, server);
    Billing billing = new Billing(server.locks(), (customer, token) -> slowBank(process, token));
    process.spawn(() -> chargeForever(billing));
  }

  private static String name(int pod) {
    return "billing-" + pod;
  }

  private static String seed(int pod) {
    return name(pod) + "=" + name(pod);
  }

  private RaftServer pod(int number) {
    return Objects.requireNonNull(pods.get(number));
  }

  private static void chargeForever(Billing billing) {
    var _ = billing.charge("alice").whenComplete((receipt, failure) -> chargeForever(billing));
  }

  private CompletableFuture<String> slowBank(SimProcess caller, long token) {
    world.check(
        () -> assertThat(world.now()).as("start of a charge").isGreaterThanOrEqualTo(busyUntil));
    busyUntil = world.now() + SECOND;
    tokens.add(token);
    CompletableFuture<String> receipt = new CompletableFuture<>();
    caller.io().schedule(Duration.ofSeconds(1), () -> receipt.complete("charged"));
    return receipt;
  }

  private SimDisk volume(int pod) {
    return volumes.computeIfAbsent(pod, number -> new SimDisk(world, name(number)));
  }

  private void awaitCharges() {
    int expected = tokens.size() + 10;
    assertThat(world.await(() -> tokens.size() >= expected, PATIENCE.toNanos())).isTrue();
  }

  @Test
  void documentationQuotesTheExample() throws IOException {
    String source =
        Files.readString(Path.of("src/main/java/io/balsa/examples/billing/Billing.java"));
    assertThat(Files.readString(Path.of("../../docs/library/spring-boot.md")))
        .contains(
            source.substring(source.indexOf("@RestController")),
            Files.readString(Path.of("src/main/resources/application.properties")),
            Files.readString(Path.of("kubernetes.yaml")));
  }
}
