package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Loads in which a small request touches more data than a member's heap can hold. */
final class KeyLoads {
  private static final int KEYS_MAX = 200_000;
  private static final int TXNS_MAX = 2_000;
  private static final int WATCHERS_MAX = 4;
  private static final long LEASE_SECONDS = 3_600;

  private enum Visit {
    RANGE,
    SORTED_RANGE,
    RANGE_STREAM,
    RANGES_IN_TXN,
    PUTS_WITHOUT_VALUE,
    KEYS_OF_LEASE,
    SNAPSHOT
  }

  private enum Deletion {
    RANGE,
    RANGE_WITH_PREV_KV,
    TXN,
    REVOKE
  }

  private final Load.Context context;
  private final Testbed testbed;
  private final Draw draw;
  private final NumberedKeys keys;
  private final long lease;

  private KeyLoads(Load.Context context, NumberedKeys keys) {
    this.context = context;
    this.testbed = context.testbed();
    this.draw = context.draw();
    this.keys = keys;
    this.lease = testbed.grantLease(LEASE_SECONDS);
  }

  static String manyKeys(Load.Context context) {
    Draw draw = context.draw();
    int count = draw.size("keys", KEYS_MAX);
    // The keys get only half of the total size, because the state holds several copies of a key.
    int keyBytes = draw.size("key-bytes", Load.VALID_KEY_BYTES, Load.TOTAL_BYTES / 2, count);
    int valueBytes =
        draw.size("value-bytes", Load.VALID_BYTES - keyBytes, Load.TOTAL_BYTES / 2, count);
    return new KeyLoads(context, new NumberedKeys(context.prefix(), count, keyBytes, valueBytes))
        .run();
  }

  static String largeValues(Load.Context context) {
    int valueBytes = context.draw().size("value-bytes", Load.VALID_BYTES);
    int count = context.draw().size("keys", KEYS_MAX / 4, Load.TOTAL_BYTES, valueBytes);
    return new KeyLoads(context, new NumberedKeys(context.prefix(), count, 0, valueBytes)).run();
  }

  /** Writes one key again and again, so that only the log and the history grow. */
  static String overwrites(Load.Context context) {
    int valueBytes = context.draw().size("value-bytes", Load.VALID_BYTES);
    int puts = context.draw().size("puts", TXNS_MAX, 2L * Load.TOTAL_BYTES, valueBytes);
    overwrite(context.testbed(), context.prefix(), puts, valueBytes);
    return "written";
  }

  static void overwrite(Testbed testbed, String key, int puts, int valueBytes) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    for (int i = 0; i < puts; i++) {
      put.setValue(NumberedKeys.noise(i, valueBytes));
      testbed.retry("overwrite a key", member -> member.kv().put(put.build()));
    }
  }

  private String run() {
    int putsPerTxn = Math.max(draw.size("puts-per-txn", Load.TXN_OPS), keys.count() / TXNS_MAX);
    keys.write(testbed, putsPerTxn, lease);
    testbed.expectCommandsOf(keys.count());
    String visits = visit();
    long count = testbed.count(keys.span());
    Testbed.require(count == keys.count(), "found %d of %d keys", count, keys.count());
    long start = testbed.retry("write", member -> Testbed.touch(member, Load.PREFIX));
    List<DeletionWatcher> watchers = new ArrayList<>();
    for (int i = draw.size("watchers", WATCHERS_MAX); i > 0; i--) {
      var watch =
          keys.span()
              .watch()
              .setStartRevision(start)
              .addFilters(WatchCreateRequest.FilterType.NOPUT);
      watch.setFragment(draw.flag("fragment#" + i)).setPrevKv(draw.flag("prev-kv#" + i));
      watchers.add(new DeletionWatcher(testbed, context.target(), keys, watch.build()));
    }
    Deletion deletion = draw.oneOf("delete", Deletion.values());
    Status status = Testbed.attempt(() -> delete(context.target(), deletion));
    long left = testbed.count(keys.span());
    Testbed.require(
        left == 0 || (left == count && !status.isOk()),
        "%d of %d keys remain after a deletion with %s",
        left,
        count,
        status);
    TableLoads.revoke(testbed, lease);
    return visits
        + "; deletion: "
        + status.getCode()
        + "; watchers: "
        + watchers.stream().map(DeletionWatcher::await).toList();
  }

  private String visit() {
    RangeRequest.Builder range = keys.span().range();
    try (Flood flood = context.flood(1)) {
      switch (draw.oneOf("visit", Visit.values())) {
        case RANGE ->
            flood.call(KVGrpc.getRangeMethod(), range.setKeysOnly(draw.flag("keys-only")).build());
        case SORTED_RANGE -> {
          range
              .setSortTarget(RangeRequest.SortTarget.VALUE)
              .setSortOrder(RangeRequest.SortOrder.DESCEND);
          flood.call(
              KVGrpc.getRangeMethod(),
              range.setLimit(draw.size("limit", 2 * keys.count())).build());
        }
        case RANGE_STREAM -> flood.call(KVGrpc.getRangeStreamMethod(), range.build());
        case RANGES_IN_TXN -> flood.call(KVGrpc.getTxnMethod(), rangesInTxn());
        case PUTS_WITHOUT_VALUE -> flood.call(KVGrpc.getTxnMethod(), putsWithoutValue());
        case KEYS_OF_LEASE ->
            flood.call(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build());
        case SNAPSHOT ->
            flood.call(MaintenanceGrpc.getSnapshotMethod(), SnapshotRequest.getDefaultInstance());
      }
      flood.drainTo(0);
      return flood.toString();
    }
  }

  /**
   * Returns a transaction that reads all keys many times. It includes a put, so that it passes through the log and every member
   * evaluates it.
   */
  private TxnRequest rangesInTxn() {
    int ranges = draw.size("ranges", Load.TXN_OPS, 2L * KEYS_MAX, keys.count());
    testbed.expectCommandsOf((long) ranges * keys.count());
    RequestOp range = RequestOp.newBuilder().setRequestRange(keys.span().range()).build();
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(keys.span().key())
                .setRangeEnd(keys.span().end())
                .setVersion(0)
                .setResult(Compare.CompareResult.GREATER))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(Load.PREFIX))))
        .addAllSuccess(Collections.nCopies(ranges, range))
        .build();
  }

  /** Returns a small transaction of puts with {@code ignore_value}, each of which copies the value that its key already has. */
  private TxnRequest putsWithoutValue() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    var put =
        PutRequest.newBuilder()
            .setIgnoreValue(true)
            .setIgnoreLease(true)
            .setPrevKv(draw.flag("prev-kv"));
    for (int i = 0; i < Math.min(keys.count(), Load.TXN_OPS); i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setKey(keys.key(i))));
    }
    return txn.build();
  }

  private void delete(MemberCalls member, Deletion deletion) {
    var kv = testbed.patient(member.kv());
    DeleteRangeRequest.Builder delete = keys.span().delete();
    switch (deletion) {
      case RANGE -> kv.deleteRange(delete.build());
      case RANGE_WITH_PREV_KV -> kv.deleteRange(delete.setPrevKv(true).build());
      case TXN ->
          kv.txn(
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                  .addSuccess(RequestOp.newBuilder().setRequestRange(keys.span().range()))
                  .build());
      case REVOKE ->
          testbed
              .patient(member.lease())
              .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
    }
  }
}
