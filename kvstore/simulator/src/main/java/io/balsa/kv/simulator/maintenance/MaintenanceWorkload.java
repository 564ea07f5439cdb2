package io.balsa.kv.simulator.maintenance;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DowngradeRequest;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashRequest;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MoveLeaderRequest;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.KeyHistoryRequest;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.RevisionAtRequest;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.model.EntryId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** An operator's tools and console, which call the Maintenance and Admin services at any member. */
public final class MaintenanceWorkload implements Workload {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The timeout of a cluster status call. It exceeds the time that the asked member waits for an unresponsive peer. */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(4);

  private static final List<String> VERSIONS = List.of("3.6", "3.6.1", "3.5", "three");

  private final StoreRun run;
  private final History history;
  private final SplittableRandom random;
  private final SimClient client;
  private final BrowsingOracle browsing;
  private final HealthOracle health;

  public MaintenanceWorkload(StoreRun run) {
    this.run = run;
    this.history = run.cluster().history();
    this.random = run.random();
    this.client = run.cluster().clients().create("console");
    run.cluster().clients().observe(new StatusOracle(run));
    this.browsing = new BrowsingOracle(run);
    run.cluster().clients().observe(browsing);
    this.health = new HealthOracle(run);
    run.cluster().clients().observe(health);
    run.cluster().addListener(health);
  }

  /** Enables optional features. The initial corruption check must never refuse a healthy member. */
  @Override
  public List<String> flags() {
    return List.of(
        "--feature-gates=InitialCorruptCheck=" + run.enables("initial-check", 30),
        "--balsa-metrics-prefixes=~/,lock/");
  }

  @Override
  public void start() {
    run.every(random.nextLong(100, 400) * MILLI, this::callAny);
  }

  /** Checks that members at the same log index have the same rows, however their compactions were interrupted or combined. */
  @Override
  public void check() {
    SimCluster cluster = run.cluster();
    Map<EntryId, Integer> hashes = new HashMap<>();
    for (SimMember member : cluster.running()) {
      KvStateMachine state = member.engine().orElseThrow().context().state();
      if (!cluster.ledger().isImpaired(cluster.id(member).orElseThrow())
          && state.compactionDone(state.events().compactedRevision()).isDone()) {
        int hash = state.hashOfRows();
        int first = hashes.computeIfAbsent(state.lastApplied(), applied -> hash);
        run.check(
            first == hash, "EqualHashes", "%s ends with other rows than another member", member);
      }
    }
    health.checkHealed(client);
  }

  private void callAny() {
    if (run.isStopping()) {
      return;
    }
    switch (random.nextInt(13)) {
      case 0 -> call(Rpc.STATUS, StatusRequest.getDefaultInstance());
      case 1 ->
          call(
              random.nextBoolean() ? Rpc.CLUSTER_STATUS : Rpc.PUBLIC_STATUS,
              ClusterStatusRequest.getDefaultInstance());
      case 2 -> call(Rpc.DEFRAGMENT, DefragmentRequest.getDefaultInstance());
      case 3 -> call(Rpc.HASH, HashRequest.getDefaultInstance());
      case 4 -> downgrade();
      case 5 -> moveLeader();
      case 6, 7 -> listKeys();
      case 8, 9 ->
          call(
              Rpc.KEY_HISTORY,
              KeyHistoryRequest.newBuilder()
                  .setKey(someKey())
                  .setBefore(someRevision())
                  .setLimit(random.nextInt(6))
                  .build());
      case 10 ->
          call(
              Rpc.REVISION_AT,
              RevisionAtRequest.newBuilder()
                  .setUnixMs(browsing.timeNear(someRevision()) - random.nextInt(2))
                  .build());
      default -> {
        HashKVRequest request = HashKVRequest.newBuilder().setRevision(someRevision()).build();
        run.cluster().members().forEach(member -> call(Rpc.HASH_KV, request));
      }
    }
  }

  private void downgrade() {
    call(
        Rpc.DOWNGRADE,
        DowngradeRequest.newBuilder()
            .setActionValue(random.nextInt(3))
            .setVersion(VERSIONS.get(random.nextInt(VERSIONS.size())))
            .build());
  }

  private void moveLeader() {
    List<Member> members = run.cluster().ledger().list().members();
    if (run.phase() == Phase.FAULTS && !members.isEmpty()) {
      long target = members.get(random.nextInt(members.size())).getID();
      call(Rpc.ADMIN_MOVE_LEADER, MoveLeaderRequest.newBuilder().setTargetID(target).build());
    }
  }

  private void listKeys() {
    ByteString key = someKey();
    call(
        Rpc.LIST_KEYS,
        ListKeysRequest.newBuilder()
            .setPrefix(key.substring(0, random.nextInt(key.size())))
            .setStart(random.nextInt(3) == 0 ? someKey() : ByteString.EMPTY)
            .setLimit(random.nextInt(5))
            .build());
  }

  private ByteString someKey() {
    List<Event> events = history.events(random.nextLong(history.revision()) + 1);
    return events.isEmpty() ? ByteString.copyFromUtf8("missing") : events.get(0).getKv().getKey();
  }

  private long someRevision() {
    long oldest = Math.max(1, history.compacted());
    return switch (random.nextInt(4)) {
      case 0 -> 0;
      case 1 -> oldest;
      default -> random.nextLong(oldest, Math.max(oldest, history.revision()) + 2);
    };
  }

  /** Sends a request to the next member and ignores the response, which the oracles check. */
  private void call(Rpc rpc, Message request) {
    client.moveOn();
    client.call(
        rpc,
        request,
        request instanceof ClusterStatusRequest ? STATUS_TIMEOUT : TIMEOUT,
        reply -> {});
  }
}
