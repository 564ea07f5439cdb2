package io.balsa.kv.simulator.standby;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.AuthRoleAddRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.simulator.client.Receiver;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.lease.LeaseOracle;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Restores the cluster as a standby, lets it follow a source, and promotes it at the latest when the faults end. The
 * clients of the other workloads use it throughout.
 */
public final class StandbyWorkload implements Workload {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final StoreRun run;
  private final SplittableRandom random;
  private final Source source;
  private final StandbyOracle oracle;
  private final List<Feeder> feeders = new ArrayList<>();

  public StandbyWorkload(StoreRun run) {
    this.run = run;
    this.random = run.world().random("standby");
    this.source = new Source(run.world());
    this.oracle = new StandbyOracle(run, source, LeaseOracle.of(run));
  }

  @Override
  public void start() {
    SimCluster cluster = run.cluster();
    cluster.history().addListener(oracle);
    cluster.clients().observe(oracle);
    cluster.addListener(oracle);

    source.change(random.nextInt(1, 20));
    byte[] snapshot = source.snapshot();
    for (SimMember member : cluster.founders()) {
      run.await(member.restore(snapshot, true, cluster.founders()));
      // Use the flags for joining, in case the member loses its disk. The flags of an initial
      // member don't yield the id of a restored cluster.
      cluster.supervise(member, () -> cluster.joinFlags(member));
    }

    for (int i = run.clients(random.nextInt(1, 3)); i > 0; i--) {
      feeders.add(new Feeder(run, source, "feeder" + i));
    }
    feeders.forEach(Feeder::beginRound);
    run.every(150 * MILLI, () -> source.change(random.nextInt(4)));
    run.after(random.nextLong(2 * SECOND, 7 * SECOND), source::block);
    SimClient client = cluster.clients().create("early");
    run.every(300 * MILLI, () -> useEarly(client));
  }

  /** Sends a random request to the standby, like a client that has switched over before the promotion. */
  private void useEarly(SimClient client) {
    if (unrecovered().isEmpty()) {
      return;
    }
    switch (random.nextInt(7)) {
      case 0 ->
          call(
              client,
              Rpc.PUT,
              PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(Source.PREFIX)));
      case 1 -> call(client, Rpc.LEASE_GRANT, LeaseGrantRequest.newBuilder());
      case 2 -> call(client, Rpc.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName("early"));
      case 3 ->
          call(
              client,
              Rpc.LEASE_TIME_TO_LIVE,
              LeaseTimeToLiveRequest.newBuilder().setID(source.anyLease()));
      case 4 -> renew(client);
      default -> read(client);
    }
  }

  private void renew(SimClient client) {
    SimCall call = client.open(Rpc.LEASE_KEEP_ALIVE, Receiver.of(response -> {}, status -> {}));
    call.send(LeaseKeepAliveRequest.newBuilder().setID(source.anyLease()).build());
    call.halfClose();
  }

  private void read(SimClient client) {
    KeySpan span = KeySpan.ofPrefix(Source.PREFIX);
    client.<RangeResponse>call(
        Rpc.RANGE,
        span.range().setSerializable(random.nextBoolean()).build(),
        TIMEOUT,
        reply -> {
          if (reply.isOk()) {
            long revision = reply.response().getHeader().getRevision();
            run.check(
                reply
                    .response()
                    .getKvsList()
                    .equals(run.cluster().history().range(span.key(), span.end(), revision)),
                StandbyOracle.FOLLOWS,
                "%s doesn't return the keys of revision %d",
                reply,
                revision);
          }
        });
  }

  private static void call(SimClient client, Rpc rpc, Message.Builder request) {
    client.call(rpc, request.build(), TIMEOUT, reply -> {});
  }

  @Override
  public void onPhase(Phase phase) {
    source.block();
  }

  @Override
  public Optional<String> unrecovered() {
    return feeders.stream().allMatch(Feeder::hasEnded)
        ? Optional.empty()
        : Optional.of("the promotion of the standby");
  }
}
