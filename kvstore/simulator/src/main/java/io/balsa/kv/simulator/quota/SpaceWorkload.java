package io.balsa.kv.simulator.quota;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DefragmentRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.rows.Alarm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Fills a small store again and again, while disks run low and an operator raises and disarms alarms. In the end, the
 * store must recover, refuse writes at its quota, and recover again.
 */
public final class SpaceWorkload implements Workload {
  private static final int QUOTA_BYTES = 24 << 10;
  private static final int VALUE_BYTES_MAX = 3 << 10;
  private static final long AMPLE_BYTES = 1L << 40;
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final String PREFIX = "space/";
  private static final DeleteRangeRequest DELETE = KeySpan.ofPrefix(PREFIX).delete().build();

  private final StoreRun run;
  private final SplittableRandom random;
  private final AlarmOracle alarms;
  private final SimClient client;
  private final boolean isManual;
  private int puts;
  private int openCalls;

  public SpaceWorkload(StoreRun run) {
    this.run = run;
    this.random = run.random();
    this.alarms = new AlarmOracle(run);
    this.client = run.cluster().clients().create("filler");
    this.isManual = run.enables("manual-disarm", 25);
  }

  @Override
  public List<String> flags() {
    return List.of(
        "--quota-backend-bytes=" + QUOTA_BYTES, "--balsa-manual-nospace-disarm=" + isManual);
  }

  @Override
  public void start() {
    run.every(30 * MILLI, this::act);
  }

  private void act() {
    if (run.isStopping()) {
      return;
    }
    List<SimMember> members = run.cluster().members();
    SimMember member = members.get(random.nextInt(members.size()));
    client.moveOn();
    switch (random.nextInt(50)) {
      case 0, 1 -> call(Rpc.DELETE_RANGE, DELETE);
      case 2, 3, 4 -> call(Rpc.COMPACT, compaction().build());
      case 5 -> call(Rpc.DEFRAGMENT, DefragmentRequest.getDefaultInstance());
      case 6, 7, 8 -> disarmings().forEach(request -> call(Rpc.ALARM, request));
      case 9 ->
          run.cluster()
              .id(member)
              .ifPresent(id ->
                  call(
                      Rpc.ALARM,
                      alarm(MemberId.of(id).value(), AlarmRequest.AlarmAction.ACTIVATE)));
      case 10 -> {
        member.setFreeBytes(random.nextInt(100 << 10));
        run.after(random.nextLong(SECOND), () -> member.setFreeBytes(AMPLE_BYTES));
      }
      case 11, 12, 13, 14, 15 ->
          call(
              Rpc.TXN,
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestPut(put()))
                  .build());
      default -> call(Rpc.PUT, put());
    }
  }

  private void call(Rpc rpc, Message request) {
    openCalls++;
    client.call(
        rpc,
        request,
        TIMEOUT,
        reply -> {
          openCalls--;
          if (rpc == Rpc.ALARM && reply.isOk() && random.nextInt(8) == 0) {
            run.onAdminChange();
          }
        });
  }

  private PutRequest put() {
    ByteString value =
        ByteString.copyFromUtf8(++puts + ".".repeat(random.nextInt(VALUE_BYTES_MAX)));
    alarms.expect(value);
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(PREFIX + random.nextInt(8)))
        .setValue(value)
        .build();
  }

  private CompactionRequest.Builder compaction() {
    return CompactionRequest.newBuilder().setRevision(run.cluster().history().revision());
  }

  /** Returns a request for each alarm that the members don't disarm themselves. */
  private List<AlarmRequest> disarmings() {
    return alarms.active().entrySet().stream()
        .filter(active -> isManual || active.getValue() == Alarm.RaisedBy.OPERATOR)
        .map(active -> alarm(active.getKey(), AlarmRequest.AlarmAction.DEACTIVATE))
        .toList();
  }

  private static AlarmRequest alarm(long member, AlarmRequest.AlarmAction action) {
    return AlarmRequest.newBuilder()
        .setMemberID(member)
        .setAlarm(AlarmType.NOSPACE)
        .setAction(action)
        .build();
  }

  @Override
  public void stop() {
    run.machines().all().forEach(member -> member.setFreeBytes(AMPLE_BYTES));
  }

  @Override
  public Optional<String> unsettled() {
    return openCalls == 0 ? Optional.empty() : Optional.of("the filler's calls don't end");
  }

  @Override
  public void check() {
    // Wait until the members have measured their disks again. Before that, they may admit a backlog
    // of only a few puts.
    run.sleep(300 * MILLI);
    recover();
    long written = 0;
    for (PutRequest put = put();
        run.served(client, Rpc.PUT, put, KvError.NO_SPACE).isOk();
        put = put()) {
      written += put.getValue().size();
      run.check(
          written <= QUOTA_BYTES + VALUE_BYTES_MAX,
          "QuotaHolds",
          "the store has accepted %d bytes",
          written);
    }
    recover();
  }

  /** Does what the documentation tells the operator of a full store, and waits until the alarms are gone. */
  private void recover() {
    run.served(client, Rpc.DELETE_RANGE, DELETE);
    run.served(client, Rpc.COMPACT, compaction().build(), KvError.COMPACTED);
    disarmings().forEach(request -> run.served(client, Rpc.ALARM, request));
    if (!isManual) {
      run.awaitNone(() ->
          Optional.of(alarms.active())
              .filter(active -> !active.isEmpty())
              .map(active -> "the store is empty, but has the alarms " + active));
      awaitPut();
    }
  }

  /**
   * Retries a put until it succeeds. The member may still have to remove the compacted history, or to learn that the disks have
   * room.
   */
  private void awaitPut() {
    PutRequest put = put();
    for (int refusals = 1; !run.served(client, Rpc.PUT, put, KvError.NO_SPACE).isOk(); refusals++) {
      run.check(
          refusals < 100,
          "FullStoreRecovers",
          "the store is empty, but refuses a put of %d bytes",
          put.getValue().size());
      run.sleep(200 * MILLI);
    }
  }
}
