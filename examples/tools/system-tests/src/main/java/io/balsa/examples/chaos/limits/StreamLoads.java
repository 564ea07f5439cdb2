package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.election.LeaderRequest;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.proto.lock.LockRequest;
import java.time.Duration;
import java.util.Collections;

/** Loads of calls that stay open, often from clients that don't read their responses. */
final class StreamLoads {
  private static final int WATCHES_MAX = 10_000;
  private static final int STREAMS_MAX = 1_000;
  private static final int CONNECTIONS_MAX = 300;
  private static final int PUTS_MAX = 100;
  private static final int MESSAGES_MAX = 100_000;
  private static final Duration HOLD = Duration.ofSeconds(3);

  private enum Kind {
    RANGE,
    RANGE_STREAM,
    SNAPSHOT,
    KEEP_ALIVE,
    WATCH_PROGRESS,
    LOCK,
    OBSERVE
  }

  private StreamLoads() {}

  /** Opens many watches of the same key and overwrites that key, so that each put causes one event per watch. */
  static String watches(Load.Context context) {
    Draw draw = context.draw();
    int watches = draw.size("watches", WATCHES_MAX);
    int streams = draw.size("streams", Math.min(watches, STREAMS_MAX));
    int endBytes = draw.size("range-end-bytes", Load.EXCESSIVE_BYTES, Load.TOTAL_BYTES, watches);
    int valueBytes = draw.size("value-bytes", Load.VALID_BYTES);
    int puts = draw.size("puts", PUTS_MAX, Load.TOTAL_BYTES / 4, valueBytes);
    long start =
        context.testbed().retry("write", member -> Testbed.touch(member, context.prefix()));
    var create =
        KeySpan.of(context.prefix())
            .watch()
            .setRangeEnd(ByteString.copyFromUtf8(context.prefix() + "z".repeat(endBytes)))
            .setStartRevision(draw.flag("from-history") ? start : 0)
            .setPrevKv(draw.flag("prev-kv"))
            .setFragment(draw.flag("fragment"));
    WatchRequest request = WatchRequest.newBuilder().setCreateRequest(create).build();
    try (Flood flood =
        context.flood(draw.size("connections", Math.min(streams, CONNECTIONS_MAX)))) {
      flood.setReading(!draw.flag("unread"));
      flood.setCompressed(draw.flag("gzip"));
      for (int i = 0; i < streams; i++) {
        flood.stream(WatchGrpc.getWatchMethod(), Collections.nCopies(watches / streams, request));
      }
      flood.hold(HOLD.dividedBy(2));
      KeyLoads.overwrite(context.testbed(), context.prefix(), puts, valueBytes);
      flood.hold(HOLD.dividedBy(2));
      return flood.toString();
    }
  }

  static String streams(Load.Context context) {
    Draw draw = context.draw();
    Testbed testbed = context.testbed();
    Kind kind = draw.oneOf("kind", Kind.values());
    int streams = draw.size("streams", STREAMS_MAX);
    int messages = draw.size("messages", MESSAGES_MAX / streams);
    NumberedKeys keys =
        new NumberedKeys(
            context.prefix() + "name/", 2, 0, draw.size("value-bytes", Load.VALID_BYTES));
    long lease = testbed.grantLease(testbed.patience().multipliedBy(2).toSeconds());
    keys.write(testbed, 1, 0);
    // The name of a lock and an election that are already taken: the first key written above has
    // this prefix.
    ByteString name = ByteString.copyFromUtf8(context.prefix() + "name");
    var renewal = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
    var progress =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    String summary;
    try (Flood flood =
        context.flood(draw.size("connections", Math.min(streams, CONNECTIONS_MAX)))) {
      flood.setReading(!draw.flag("unread"));
      for (int i = 0; i < streams; i++) {
        switch (kind) {
          case RANGE -> flood.call(KVGrpc.getRangeMethod(), keys.span().range().build());
          case RANGE_STREAM ->
              flood.call(KVGrpc.getRangeStreamMethod(), keys.span().range().build());
          case SNAPSHOT ->
              flood.call(MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
          case KEEP_ALIVE ->
              flood.stream(
                  LeaseGrpc.getLeaseKeepAliveMethod(), Collections.nCopies(messages, renewal));
          case WATCH_PROGRESS ->
              flood.stream(WatchGrpc.getWatchMethod(), Collections.nCopies(messages, progress));
          case LOCK ->
              flood.call(
                  LockGrpc.getLockMethod(),
                  LockRequest.newBuilder().setName(name).setLease(lease).build());
          case OBSERVE ->
              flood.call(
                  ElectionGrpc.getObserveMethod(),
                  LeaderRequest.newBuilder().setName(name).build());
        }
      }
      flood.hold(HOLD);
      summary = flood.toString();
    }
    TableLoads.revoke(testbed, lease);
    return summary;
  }
}
