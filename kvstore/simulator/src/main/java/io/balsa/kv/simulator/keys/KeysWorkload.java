package io.balsa.kv.simulator.keys;

import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.ApplyListener;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/** Clients that read, write and compact keys. They act in bursts, so that few calls suffice for many conflicts. */
public final class KeysWorkload implements Workload, MemberListener {

  private static final int BURST_PAUSE_MILLIS_MAX = 600;

  private final StoreRun run;
  private final SplittableRandom random;
  private final KeySpace space;
  private final boolean compacts;
  private final List<KeysClient> clients = new ArrayList<>();

  /** The revision at which each member was last seen to lag. */
  private final Map<SimMember, Long> lagRevisions = new HashMap<>();

  public KeysWorkload(StoreRun run) {
    this.run = run;
    this.random = run.world().random("keys");
    this.compacts = run.enables("compaction", 70);
    boolean hasManyKeys = run.enables("many-keys", 2);
    int valueBytesMax = run.enables("large-values", 4) ? 100 << 10 : 16 << random.nextInt(9);
    this.space = new KeySpace(random, hasManyKeys ? 1_200 : 6 << random.nextInt(4), valueBytesMax);
  }

  public KeySpace space() {
    return space;
  }

  @Override
  public List<String> flags() {
    return run.enables("auto-compaction", 20)
        ? List.of("--auto-compaction-mode=periodic", "--auto-compaction-retention=2s")
        : List.of();
  }

  @Override
  public void start() {
    int count = run.clients(2 + random.nextInt(3));
    for (int i = 1; i <= count; i++) {
      SimClient client = run.cluster().clients().create("keys" + i);
      clients.add(
          new KeysClient(
              run, random.nextBoolean() ? client : client.requireLeader(), space, random));
    }
    grantLease(run.cluster().clients().create("keys"));
    run.cluster().addListener(this);
  }

  /** Reads from a member right after it has restored a snapshot, before further writes evict any stale cache entries. */
  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    engine
        .context()
        .state()
        .addListener(
            new ApplyListener() {
              @Override
              public void onRestored() {

                run.after(0, () -> listLocally(process.member()));
              }
            });
  }

  /** Lists the keys at a lagging member, to fill its caches before it may have to restore a snapshot. */
  private void listIfLagging(SimMember member) {
    Long revision = member.engine().orElseThrow().context().state().events().currentRevision();
    if (revision < run.cluster().history().revision()
        && !revision.equals(lagRevisions.put(member, revision))) {
      listLocally(member);
    }
  }

  private void listLocally(SimMember member) {
    if (member.isReady() && !run.isStopping()) {
      SimClient client = run.cluster().clients().create("lister").pin(member);
      client.call(
          Rpc.RANGE,
          KeySpace.ALL.range().setSerializable(true).build(),
          Duration.ofSeconds(1),
          reply -> {});
    }
  }

  private void grantLease(SimClient client) {
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder()
            .setID(KeySpace.LEASE)
            .setTTL(Duration.ofDays(1).toSeconds())
            .build();
    client.call(
        Rpc.LEASE_GRANT,
        grant,
        Duration.ofSeconds(3),
        reply -> {
          fillFrom(0);
          burst();
        });
  }

  private void fillFrom(int first) {
    if (first < space.keys().size() && !run.isStopping()) {
      clients
          .get(0)
          .fill(first, RequestRules.TXN_OPS_MAX, () -> fillFrom(first + RequestRules.TXN_OPS_MAX));
    }
  }

  private void burst() {
    if (run.isStopping()) {
      return;
    }
    for (KeysClient client : clients) {
      run.after(
          random.nextInt(5_000) * World.MICRO,
          () -> client.perform(random.nextInt(client.isIdle() ? 6 : 2)));
    }
    run.cluster().running().forEach(this::listIfLagging);
    if (compacts && random.nextInt(3) == 0) {
      run.after(random.nextInt(20) * World.MILLI, clients.get(0)::compact);
    }
    int slowdown = run.phase() == Phase.FAULTS ? 1 : 3;
    run.after(random.nextInt(BURST_PAUSE_MILLIS_MAX) * World.MILLI * slowdown, this::burst);
  }

  @Override
  public Optional<String> unsettled() {
    return clients.stream().allMatch(KeysClient::isIdle)
        ? Optional.empty()
        : Optional.of("calls of the KV service");
  }
}
