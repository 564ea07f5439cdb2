package io.balsa.examples.kubernetes;

import io.balsa.examples.chaos.cluster.PatchedServer;
import io.balsa.kv.client.Lease;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.FinalizeUpgradeRequest;
import io.balsa.kv.simulator.upgrade.NextBuild;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.LogTail;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code kubernetes upgrade}: tests a rolling upgrade and downgrade of the store under a running API server. */
@Command(
    name = "upgrade",
    description =
        """
        Moves three members under a kube-apiserver and load to the next build, back, and forward again, and finalizes the \
        upgrade, with kills in between. Fails if an acknowledged write is missing, a lease ends, an alarm rises, or the old \
        build then changes a file. Needs kube-apiserver on the PATH. Deletes all its files at the end, unless it fails.\
        """,
    mixinStandardHelpOptions = true)
final class UpgradeCommand implements Callable<Integer> {
  /** The wait for the members to compare their state hashes. It is longer than the pause between two comparisons. */
  private static final Duration COMPARISON = Duration.ofSeconds(12);

  private static final Duration LEASE_TTL = Duration.ofSeconds(15);

  private final Narrator narrator = new Narrator(System.out);

  @Override
  public Integer call() throws IOException {
    KubernetesPrograms programs = KubernetesPrograms.findApiServer();
    Path dir = Trees.temporary("balsa-upgrade-");
    narrator.say("Upgrading Balsa under Kubernetes; logs are in " + dir);
    ServerProgram old = ServerProgram.balsa();
    ServerProgram next = PatchedServer.build(NextBuild.REAL.edits(), dir);
    ControlPlaneSpec spec = ControlPlaneSpec.onFreePorts(dir, 0, List.of());
    ControlPlaneKeys keys = ControlPlaneKeys.create(spec);
    MutualTls tls = new MutualTls(keys.storeAuthority(), keys.storeRoot());
    try (Cluster store =
            Cluster.of(old)
                .dir(spec.storeDir())
                .tls(tls)
                .flags(List.of("--snapshot-count=500", "--snapshot-catchup-entries=100"))
                .start();
        SwapLoad load = new SwapLoad(store, spec, keys);
        StoreClient client =
            StoreClient.builder(List.of(store.clientUrls().split(",", -1)))
                .tls(tls.forGrpc())
                .build()) {
      load.start(new CommandLines(spec, programs, keys).apiServer(store));
      Lease lease = Await.done(client.grantLease(LEASE_TTL));
      lease.renewUntilClosed(status -> {});
      var _ = Await.done(client.put("/leased", "", lease));
      long start = System.nanoTime();

      roll(store, next, "forward");
      roll(store, old, "back");
      roll(store, next, "forward");
      int version =
          client
              .admin()
              .finalizeUpgrade(FinalizeUpgradeRequest.getDefaultInstance())
              .getStoreVersion();
      narrator.step("finalize", "store version %d", version);
      roll(store, next, "restart");
      requireRefusal(store, old, next);

      load.finish(start, narrator);
      var _ = load.acknowledged().verify(store);
      require(
          client.admin().clusterStatus(ClusterStatusRequest.getDefaultInstance()).getStoreVersion()
              == NextBuild.VERSION,
          "the upgrade wasn't finalized");
      require(
          !lease.lost().isDone() && Await.done(client.get("/leased")).isPresent(),
          "the lease has ended");
      require(
          client.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsCount() == 0,
          "an alarm has risen");
      narrator.step("check", "each member has %s; the lease lives; no alarm", load.acknowledged());
    }
    Trees.delete(dir);
    narrator.say("PASSED");
    return 0;
  }

  /** Restarts one member after the other with the given program, and kills the leader while the members run different versions. */
  private void roll(Cluster store, ServerProgram program, String direction) {
    store.replaceProgram(program);
    for (ClusterMember member : store.members()) {
      if (member.number() == 1) {
        member.kill();
      } else {
        member.stop();
      }
      member.start();
      if (member.number() == 0) {
        store.runFor(COMPARISON);
        ClusterMember leader = store.awaitLeader();
        leader.kill();
        leader.start();
      }
      require(
          store.running().size() == store.members().size(), "a member has stopped" + store.logs());
      narrator.step(direction, "%s", member.name());
    }
  }

  private void requireRefusal(Cluster store, ServerProgram old, ServerProgram next)
      throws IOException {
    ClusterMember member = store.member(0);
    member.stop();
    List<String> before = listing(member.dataDir());
    store.replaceProgram(old);
    member.launch();
    member.awaitExit();
    String message = LogTail.latestMessage(member.logFile());
    require(message.contains("store version 2"), "the old build has exited with: " + message);
    require(before.equals(listing(member.dataDir())), "the old build has changed a file");
    narrator.step("too old", "%s", message);
    store.replaceProgram(next);
    member.start();
  }

  private static List<String> listing(Path dir) throws IOException {
    try (Stream<Path> files = Files.walk(dir)) {
      return files.map(file -> file + " " + file.toFile().lastModified()).sorted().toList();
    }
  }

  private static void require(boolean condition, String failure) {
    if (!condition) {
      throw new HarnessException(failure);
    }
  }
}
