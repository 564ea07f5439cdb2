package io.balsa.examples.chaos;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.checker.HoldChecker;
import io.balsa.examples.chaos.checker.Verdict;
import io.balsa.examples.chaos.cluster.LockServer;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.examples.chaos.fault.LibraryContext;
import io.balsa.examples.chaos.history.Completion;
import io.balsa.examples.chaos.history.HistoryFiles;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.history.Recorder;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Repeater;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.transport.netty.NettyNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/** A run in which remote clients contend for the library's locks on {@link LockServer}s. */
final class LibraryRun {
  /** The names of the locks. Clients hold the lock "long" for up to two TTLs, so that faults hit their renewals. */
  private static final List<String> NAMES = List.of("a", "b", "semaphore", "long");

  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private final ChaosPlan plan;
  private final Cluster cluster;
  private final Recorder recorder;
  private final FaultPhases phases;
  private final Progress progress;
  private final Findings holders;
  private final Map<String, HoldChecker> checkers = new ConcurrentHashMap<>();

  LibraryRun(ChaosPlan plan, Supervisor supervisor, Recorder recorder, Progress progress) {
    this.plan = plan;
    this.cluster = supervisor.cluster();
    this.recorder = recorder;
    this.phases = new FaultPhases(plan, new LibraryContext(supervisor, progress::log), recorder);
    this.progress = progress;
    this.holders = new Findings("holders", progress::log);
  }

  ChaosReport run() {
    recorder.phase("start");
    List<Contender> clients = IntStream.range(0, plan.clients()).mapToObj(Contender::new).toList();
    try (Resources resources = new Resources(cluster)) {
      Verdict liveness = phases.run(() -> clients.forEach(client -> client.thread.close()));
      clients.forEach(client -> client.thread.stop(DEADLINE));
      HistoryFiles.write(plan.dir(), "history", recorder.operations());
      Findings residue = new Findings("residue");
      for (String name : liveness.isViolated() ? List.<String>of() : NAMES) {
        residue.checked();
        if (!Await.holds(DEADLINE, () -> clients.get(0).locks.leader(name).join().isEmpty())) {
          residue.violated(name + " is still taken, although all clients have released it");
        }
      }
      return phases.report(
          resources,
          List.of(liveness, Verdict.of(holders), Verdict.of(residue), resources.check()));
    } catch (IOException e) {
      throw new UncheckedIOException("can't write the history to " + plan.dir(), e);
    } finally {
      clients.forEach(Contender::close);
    }
  }

  /** A client that competes for the locks. It uses the network links of one member, and therefore has the same network faults. */
  private final class Contender {
    final Map<String, String> proxies = new HashMap<>();
    final Dialer dialer = new NettyNetwork().dialer();
    final Repeater thread;
    volatile RaftClient client;
    volatile ReplicatedLocks locks;

    /** Incomplete while this client simulates a pause or a crash. Its requests and responses wait for this future. */
    volatile CompletableFuture<Void> awake = CompletableFuture.completedFuture(null);

    Contender(int number) {
      String site = cluster.member(number % plan.nodes()).name();
      for (ClusterMember to : cluster.members()) {
        var proxy = new InetSocketAddress(FreePorts.HOST, FreePorts.take());
        var target = new InetSocketAddress(FreePorts.HOST, to.peerPort());
        cluster.links().open(site, to.name(), proxy, target);
        proxies.put(LockServer.endpoint(to), FreePorts.HOST + ":" + proxy.getPort());
      }
      connect();
      locks.acquire("connected-" + number).join().close();
      SplittableRandom random = new SplittableRandom(plan.seed() + 1 + number);
      Duration pause = Duration.ofSeconds(plan.clients()).dividedBy(plan.rate());
      thread = new Repeater("client-" + number, () -> pause, () -> step(number, random));
    }

    private void connect() {
      client = LockServer.connect(proxies.keySet(), this::request);
      locks = client.locks().withTtl(LockServer.TTL);
    }

    private CompletableFuture<Bytes> request(String to, Bytes body, Duration timeout) {
      String proxy = Objects.requireNonNull(proxies.get(to), to);
      return awake
          .thenCompose(now -> dialer.request(proxy, body, timeout))
          .thenCompose(response -> awake.thenApply(now -> response));
    }

    /**
     * Simulates a pause or a crash of this client by holding back its traffic for a while. After a pause, the traffic arrives
     * late; after a crash, never.
     */
    private void fallSilent(int number, SplittableRandom random) {
      boolean crashes = random.nextBoolean();
      progress.log("client " + number + (crashes ? " crashes" : " pauses") + " with a lock");
      awake = new CompletableFuture<>();
      var _ =
          Await.holds(
              Duration.ofMillis(random.nextLong(2 * LockServer.TTL.toMillis())), cluster::isClosed);
      if (crashes) {
        client.close();
        awake = CompletableFuture.completedFuture(null);
        connect();
      }
      awake.complete(null);
    }

    private void step(int number, SplittableRandom random) {
      String name = NAMES.get(random.nextInt(NAMES.size()));
      int permits = name.equals("semaphore") ? 2 : 1;
      boolean isLong = name.equals("long");
      Duration timeout = Duration.ofSeconds(isLong ? 0 : random.nextInt(4));
      Operation call = recorder.begin(number, "acquire", name, name);
      Optional<LockHold> acquired = locks.tryAcquirePermit(name, permits, timeout).join();
      if (acquired.isEmpty()) {
        recorder.end(call, Completion.Type.FAIL, name, null, "timeout");
        return;
      }
      try (LockHold hold = acquired.get()) {
        checkers
            .computeIfAbsent(name, key -> new HoldChecker(permits, holders))
            .onAcquired(name, hold);
        recorder.end(call, Completion.Type.OK, List.of(name, hold.token()), hold.token(), "");
        if (isLong && !plan.faults().isEmpty() && random.nextBoolean()) {
          fallSilent(number, random);
        }
        long millis = random.nextLong(isLong ? 2 * LockServer.TTL.toMillis() : 30);
        var _ = Await.holds(Duration.ofMillis(millis), hold.lost()::isDone);
      }
    }

    void close() {
      thread.close();
      client.close();
      dialer.close();
    }
  }
}
