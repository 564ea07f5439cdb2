package io.balsa.kv.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseKeepAliveRequest;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Generates random operations, deterministically for a seed. They use few keys and leases, so that they interact, and set every
 * field, including invalid values.
 */
final class RandomOperations {
  private static final int LARGE_BYTES = 100_000;
  private static final int TOO_LARGE_FOR_A_REQUEST = 1_700_000;
  private static final int TOO_LARGE_FOR_A_MESSAGE = 2_200_000;

  private static final ByteString ZEROS = ByteString.copyFrom(new byte[TOO_LARGE_FOR_A_MESSAGE]);

  private final RandomFields random;
  private final RandomTxns txns;
  private long generatedLeases;

  private RandomOperations(long seed) {
    this.random = new RandomFields(new Random(seed));
    this.txns = new RandomTxns(random);
  }

  static List<Operation> random(long seed, int count) {
    RandomOperations random = new RandomOperations(seed);
    List<Operation> operations = new ArrayList<>();
    while (operations.size() < count) {
      operations.addAll(random.next());
    }
    return operations.subList(0, count);
  }

  /** Returns one operation or several related ones. */
  private List<Operation> next() {
    int kind = random.below(1000);
    if (kind < 250) {
      return single(Rpc.PUT, txns.put());
    } else if (kind < 500) {
      return single(Rpc.RANGE, txns.range());
    } else if (kind < 600) {
      return single(Rpc.DELETE_RANGE, txns.deleteRange());
    } else if (kind < 800) {
      return single(Rpc.TXN, txns.txn());
    } else if (kind < 825) {
      return single(Rpc.COMPACT, compaction());
    } else if (kind < 928) {
      return lease();
    } else if (kind < 994) {
      return List.of(new Operation(Rpc.WATCH, watch(), random.below(Client.STREAMS)));
    }
    return random.oneIn(2) ? sortedReads() : single(Rpc.PUT, largePut());
  }

  /** Returns puts of many keys with equal attributes, followed by sorted reads. */
  private List<Operation> sortedReads() {
    List<Operation> operations = new ArrayList<>();
    operations.addAll(single(Rpc.TXN, txns.manyPuts()));
    for (int i = 0; i < 4; i++) {
      operations.addAll(single(Rpc.RANGE, txns.sortedRange()));
    }
    return operations;
  }

  private static List<Operation> single(Rpc call, Message request) {
    return List.of(new Operation(call, request));
  }

  private Message largePut() {
    int bytes =
        random.of(LARGE_BYTES, LARGE_BYTES, TOO_LARGE_FOR_A_REQUEST, TOO_LARGE_FOR_A_MESSAGE);
    return PutRequest.newBuilder().setKey(random.key()).setValue(ZEROS.substring(0, bytes)).build();
  }

  private Message compaction() {
    long revision =
        switch (random.below(10)) {
          case 0 -> random.of(0, -1, -7, 1);
          case 1 -> Symbols.newest(random.of(1, 2, 100));
          case 2, 3 -> Symbols.newest(0);
          case 4, 5 -> Symbols.compacted(random.of(-1, 0, 1));
          default -> Symbols.newest(-random.below(40));
        };
    return CompactionRequest.newBuilder()
        .setRevision(revision)
        .setPhysical(random.oneIn(3))
        .build();
  }

  private List<Operation> lease() {
    return switch (random.below(12)) {
      case 0, 1, 2 -> single(Rpc.LEASE_GRANT, longLease());
      case 3 -> shortLease();
      case 4 -> single(Rpc.LEASE_GRANT, leaseWithInvalidTtl());
      case 5, 6 ->
          single(Rpc.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(anyLease()).build());
      case 7, 8 ->
          single(
              Rpc.LEASE_KEEP_ALIVE, LeaseKeepAliveRequest.newBuilder().setID(anyLease()).build());
      case 9, 10 ->
          single(
              Rpc.LEASE_TIME_TO_LIVE,
              LeaseTimeToLiveRequest.newBuilder()
                  .setID(anyLease())
                  .setKeys(random.oneIn(2))
                  .build());
      default -> single(Rpc.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
    };
  }

  /** Returns a lease that doesn't expire during the test. */
  private Message longLease() {
    return LeaseGrantRequest.newBuilder()
        .setID(random.oneIn(4) ? newLease() : random.lease())
        .setTTL(random.of(36_000, 100_000, 9_000_000_000L))
        .build();
  }

  private Message leaseWithInvalidTtl() {
    return LeaseGrantRequest.newBuilder()
        .setID(random.lease())
        .setTTL(random.of(9_000_000_001L, Long.MAX_VALUE))
        .build();
  }

  /**
   * Grants a lease with the minimum TTL and revokes it at once, because the time of expiry may differ between servers.
   */
  private List<Operation> shortLease() {
    long id = random.oneIn(2) ? newLease() : 77;
    long ttl = random.of(0, 1, 2, -1, -5, Long.MIN_VALUE);
    return List.of(
        new Operation(
            Rpc.LEASE_GRANT, LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build()),
        new Operation(
            Rpc.LEASE_TIME_TO_LIVE, LeaseTimeToLiveRequest.newBuilder().setID(id).build()),
        new Operation(Rpc.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(id).build()));
  }

  private long newLease() {
    generatedLeases++;
    return Symbols.generatedLease(generatedLeases);
  }

  private long anyLease() {
    return generatedLeases > 0 && random.oneIn(4)
        ? Symbols.generatedLease(generatedLeases - random.below((int) Math.min(3, generatedLeases)))
        : random.lease();
  }

  private Message watch() {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    int kind = random.below(20);
    if (kind < 13) {
      request.setCreateRequest(create());
    } else if (kind < 17) {
      request.setCancelRequest(
          WatchCancelRequest.newBuilder()
              .setWatchId(random.oneIn(8) ? random.of(-1, 999) : random.below(8)));
    } else if (kind < 19) {
      request.setProgressRequest(WatchProgressRequest.getDefaultInstance());
    }
    return request.build();
  }

  private WatchCreateRequest.Builder create() {
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(random.key())
            .setRangeEnd(random.rangeEnd())
            .setProgressNotify(random.oneIn(5))
            .setPrevKv(random.oneIn(2))
            .setFragment(random.oneIn(4))
            .setStartRevision(
                switch (random.below(10)) {
                  case 0, 1, 2 -> 0;
                  case 3 -> Symbols.newest(random.of(1, 2, 7));
                  case 4 -> Symbols.compacted(random.of(-1, 0, 1));
                  case 5 -> random.of(-1, 1, Long.MIN_VALUE, Long.MAX_VALUE);
                  default -> Symbols.newest(-random.below(60));
                });
    if (random.oneIn(4)) {
      create.setWatchId(random.of(1, 2, 3, 5, 7, -3));
    }
    while (random.oneIn(4)) {
      create.addFiltersValue(random.of(0, 1, 1, 0, 9));
    }
    return create;
  }
}
