package io.balsa.examples.kubernetes;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.MutualTls;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Narrator;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kubernetes swap}: stops etcd under a running API server, and starts Balsa with the same flags and directories. */
@Command(
    name = "swap",
    description =
        """
        Stops three members of etcd, with TLS and authentication, under a kube-apiserver and load, and starts Balsa \
        with the same flags and directories. Fails if an acknowledged write is missing, if HashKV differs from etcd's, \
        or if the API server doesn't continue. Prints how long writes pause. Needs etcd and kube-apiserver on the \
        PATH. Deletes all its files at the end, unless it fails.\
        """,
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class SwapCommand implements Callable<Integer> {
  private static final Duration LOAD_TIME = Duration.ofSeconds(3);
  private static final int MEGABYTES = 100;

  @Option(
      names = "--grace",
      paramLabel = "S",
      description =
          "Send etcd SIGTERM this many seconds before SIGKILL (default: 0, only SIGKILL).")
  private int graceSeconds;

  @Option(
      names = "--kills",
      paramLabel = "N",
      description = "Then repeat the conversion until N kills have interrupted it (default: 0).")
  private int kills;

  private final Narrator narrator = new Narrator(System.out);

  @Override
  public Integer call() throws IOException {
    KubernetesPrograms programs = KubernetesPrograms.findApiServer();
    ServerProgram etcd = ServerProgram.etcd();
    ServerProgram balsa = ServerProgram.balsa();
    Path dir = Trees.temporary("balsa-swap-");
    narrator.say("Replacing " + etcd.executable() + " with Balsa; logs are in " + dir);
    ControlPlaneSpec spec = ControlPlaneSpec.onFreePorts(dir, 0, List.of());
    ControlPlaneKeys keys = ControlPlaneKeys.create(spec);
    MutualTls tls = new MutualTls(keys.storeAuthority(), keys.storeRoot());
    try (Cluster store = Cluster.of(etcd).dir(spec.storeDir()).tls(tls).start();
        SwapLoad load = new SwapLoad(store, spec, keys)) {
      StoreUsers.enable(store.member(0).client().auth());
      load.fill(MEGABYTES);
      narrator.step(
          "etcd",
          "version %s with %d MB",
          store.member(0).client().status().getVersion(),
          MEGABYTES);
      load.start(new CommandLines(spec, programs, keys).apiServer(store));
      store.runFor(LOAD_TIME);
      narrator.step("load", "through the API server, and directly");

      long signalled = System.nanoTime();
      stop(store);
      AcknowledgedWrites byEtcd = load.acknowledged();
      narrator.step("stop", "etcd has acknowledged %s", byEtcd);
      store.replaceProgram(balsa);
      store.members().forEach(ClusterMember::launch);
      load.finish(signalled, narrator);
      var _ = load.acknowledged().verify(store);
      int hash = byEtcd.verify(store);
      narrator.step("check", "each member has %s", load.acknowledged());

      SavedEtcdFiles files = SavedEtcdFiles.takeFrom(store);
      files.putBack();
      requireHash(store, etcd, byEtcd, hash);
      narrator.step("HashKV", "%08x, also from etcd on its own files", hash);

      store.replaceProgram(balsa);
      ConversionKiller killer = new ConversionKiller();
      while (killer.kills() < kills) {
        files.putBack();
        store.members().forEach(member -> killer.interrupt(member, kills));
        requireHash(store, balsa, byEtcd, hash);
        narrator.step("kills", "nothing is lost after %d kills", killer.kills());
      }
    }
    Trees.delete(dir);
    narrator.say("PASSED");
    return 0;
  }

  private void stop(Cluster store) {
    if (graceSeconds > 0) {
      store.members().forEach(member -> member.process().terminate());
      var _ = Await.holds(Duration.ofSeconds(graceSeconds), () -> store.running().isEmpty());
    }
    store.kill(store.running());
  }

  private static void requireHash(
      Cluster store, ServerProgram program, AcknowledgedWrites writes, int expected) {
    store.replaceProgram(program);
    store.startAll();
    int hash = writes.verify(store);
    if (hash != expected) {
      throw new HarnessException(
          "HashKV of %s is %08x instead of %08x".formatted(program.executable(), hash, expected));
    }
  }
}
