package io.balsa.kv.simulator.careless;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.simulator.client.Clients;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.member.SimMembers;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads and writes at every machine as a client does. The real store has a key that no other has, so an answer without it comes from an
 * empty store, whatever the member says about itself.
 */
final class RealStoreOracle {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final long PATIENCE_NANOS = 60 * World.SECOND;
  private static final long NEVER = Long.MAX_VALUE;

  private final StoreRun run;
  private final Map<SimMember, SimClient> clients = new HashMap<>();

  /** When each member's latest write to the real store began. */
  private final Map<SimMember, Long> servedAt = new HashMap<>();

  private ByteString key = ByteString.copyFromUtf8("real");

  /** Calls that begin after this time must not be answered by an empty store. */
  private long forbiddenAfter = NEVER;

  RealStoreOracle(StoreRun run, SimMembers site, List<SimMember> members) {
    this.run = run;
    Clients all = new Clients(run.world(), site::all);
    site.addListener(all);
    members.forEach(member -> clients.put(member, all.create("client-" + member).pin(member)));
    run.every(
        run.electionNanos() / 4,
        () -> members.stream().filter(SimMember::isUp).forEach(this::call));
  }

  /** Makes the cluster of these members the real one. Blocks until each of them has its key. */
  void declareReal(List<SimMember> cluster) {
    forbiddenAfter = NEVER;
    key = key.concat(ByteString.copyFromUtf8("!"));
    PutRequest put = PutRequest.newBuilder().setKey(key).build();
    long deadline = run.now() + PATIENCE_NANOS;
    while (!run.await(requireNonNull(clients.get(cluster.getFirst())).call(Rpc.PUT, put)).isOk()) {
      run.check(run.now() < deadline, "Liveness", "%s accept no write", cluster);
      run.sleep(run.electionNanos());
    }
    awaitService(cluster);
  }

  void forbidEmptyStoresAfter(long time) {
    forbiddenAfter = time;
  }

  /** Blocks until each member has written to the real store. */
  void awaitService(List<SimMember> members) {
    long since = run.now();
    boolean serves =
        run.world()
            .await(
                () ->
                    members.stream().allMatch(member -> servedAt.getOrDefault(member, 0L) > since),
                PATIENCE_NANOS);
    run.check(
        serves,
        "RealStoreServes",
        "not all of %s serve: %s",
        members,
        members.stream().map(RealStoreOracle::problem).toList());
  }

  private static String problem(SimMember member) {
    return member
        .engine()
        .map(engine -> engine.context().fitness().problem().orElse("fit"))
        .orElse("down");
  }

  private void call(SimMember member) {
    long start = run.now();
    ByteString wanted = key;
    SimClient client = requireNonNull(clients.get(member));
    client.<RangeResponse>call(
        Rpc.RANGE,
        RangeRequest.newBuilder().setKey(key).setSerializable(true).build(),
        TIMEOUT,
        reply -> check(!reply.isOk() || reply.response().getCount() == 1, member, start, "a read"));
    RequestOp.Builder put =
        RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("written")));
    Compare.Builder exists =
        Compare.newBuilder().setKey(key).setResult(Compare.CompareResult.GREATER).setVersion(0);
    client.<TxnResponse>call(
        Rpc.TXN,
        TxnRequest.newBuilder().addCompare(exists).addSuccess(put).addFailure(put).build(),
        TIMEOUT,
        reply -> {
          if (reply.isOk() && wanted.equals(key)) {
            check(reply.response().getSucceeded(), member, start, "a write");
            if (reply.response().getSucceeded()) {
              servedAt.put(member, start);
            }
          }
        });
  }

  private void check(boolean isReal, SimMember member, long start, String call) {
    run.check(
        isReal || start <= forbiddenAfter,
        "NoEmptyStore",
        "%s answers %s from a store without the real one's data",
        member,
        call);
    if (!isReal) {
      run.reach("an empty store serves while it can't know better");
    }
  }
}
