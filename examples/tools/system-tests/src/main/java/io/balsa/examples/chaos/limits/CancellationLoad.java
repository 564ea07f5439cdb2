package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.proto.lock.UnlockRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * A load of calls that time out while they wait behind slow transactions. The member's work for such a call continues after the
 * timeout, and must not accumulate.
 */
final class CancellationLoad {
  private static final int KEYS = 100_000;
  private static final int COMMANDS_MAX = 16;

  /** The number of range reads in the slow transaction. The store permits no more overlapping ranges in a transaction that writes. */
  private static final int RANGES = 16;

  private static final int CONNECTIONS = 16;
  private static final int WINDOW_MAX = 200;

  /**
   * The maximum size of the requests in flight. Further requests would be cancelled while they wait for memory, before their work
   * begins.
   */
  private static final int WINDOW_BYTES = 512 << 10;

  private static final Duration DEADLINE = Duration.ofMillis(30);

  private enum Kind {
    TIME_TO_LIVE,
    RANGE,
    RANGE_STREAM,
    PUT,
    GRANT,
    KEEP_ALIVE,
    UNLOCK,
    LEADER,
    MEMBERS
  }

  private CancellationLoad() {}

  static String run(Load.Context context) {
    Draw draw = context.draw();
    int commands = draw.size("commands", COMMANDS_MAX);
    ByteString key =
        ByteString.copyFromUtf8(
            context.prefix() + "k".repeat(draw.size("key-bytes", Load.VALID_KEY_BYTES)));
    NumberedKeys keys = new NumberedKeys(context.prefix() + "visited/", KEYS, 0, 1);
    keys.write(context.testbed(), Load.TXN_OPS, 0);
    context.testbed().expectCommandsOf((long) commands * KEYS);
    try (Flood slow = context.flood(1);
        Flood cancelled = context.flood(CONNECTIONS)) {
      for (int i = 0; i < commands; i++) {
        slow.call(KVGrpc.getTxnMethod(), longCommand(keys.span()));
      }
      cancelled.setDeadline(DEADLINE);
      for (int i = 0; !slow.hasEnded(); i++) {
        cancelled.drainTo(Math.min(WINDOW_MAX, WINDOW_BYTES / key.size()));
        call(cancelled, Kind.values()[i % Kind.values().length], key);
      }
      return cancelled.toString();
    }
  }

  /**
   * Returns a slow transaction that counts the keys many times. It includes a put, so that it passes through the log and every
   * member executes it.
   */
  private static TxnRequest longCommand(KeySpan keys) {
    var count = RequestOp.newBuilder().setRequestRange(keys.range().setCountOnly(true)).build();
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(Load.PREFIX));
    return TxnRequest.newBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestPut(put))
        .addAllSuccess(Collections.nCopies(RANGES, count))
        .build();
  }

  private static void call(Flood flood, Kind kind, ByteString key) {
    RangeRequest range = RangeRequest.newBuilder().setKey(key).build();
    switch (kind) {
      case TIME_TO_LIVE ->
          flood.call(
              LeaseGrpc.getLeaseTimeToLiveMethod(), LeaseTimeToLiveRequest.getDefaultInstance());
      case RANGE -> flood.call(KVGrpc.getRangeMethod(), range);
      case RANGE_STREAM -> flood.call(KVGrpc.getRangeStreamMethod(), range);
      case PUT -> flood.call(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(key).build());
      case GRANT ->
          flood.call(LeaseGrpc.getLeaseGrantMethod(), LeaseGrantRequest.getDefaultInstance());
      case KEEP_ALIVE ->
          flood.stream(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              List.of(LeaseKeepAliveRequest.getDefaultInstance()));
      case UNLOCK ->
          flood.call(LockGrpc.getUnlockMethod(), UnlockRequest.newBuilder().setKey(key).build());
      case LEADER ->
          flood.call(
              ElectionGrpc.getLeaderMethod(), LeaderRequest.newBuilder().setName(key).build());
      case MEMBERS ->
          flood.call(
              ClusterGrpc.getMemberListMethod(),
              MemberListRequest.newBuilder().setLinearizable(true).build());
    }
  }
}
