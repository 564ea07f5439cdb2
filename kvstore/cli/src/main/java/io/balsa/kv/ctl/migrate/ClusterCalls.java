package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Iterables;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The calls that are made to both a standby cluster and its source, to compare them. All methods block. */
abstract class ClusterCalls implements AutoCloseable {
  private static final long FIRST_AUTH_REVISION = 1;

  /** The deadline of a HashKV call, which takes long for a large history. */
  private static final long HASH_MINUTES = 30;

  private static final int PAGE_KEYS = 500;

  /** The maximum number of concurrent calls: a fraction of what a member with the smallest heap accepts. */
  private static final int CALLS_IN_FLIGHT = 64;

  private final StoreClient member;

  ClusterCalls(StoreClient member) {
    this.member = member;
  }

  final StoreClient member() {
    return member;
  }

  final HashKVResponse hash(long revision) {
    return member
        .maintenance()
        .withDeadlineAfter(HASH_MINUTES, TimeUnit.MINUTES)
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
  }

  final Iterator<KeyValue> keys(long revision) {
    return member.scan(KeySpan.ALL.range().setRevision(revision).setLimit(PAGE_KEYS).build());
  }

  final Set<Long> leases() {
    return member
        .leases()
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the granted TTL of each lease that hasn't expired. Each lease needs its own call, so the calls run concurrently. */
  final Map<Long, Long> grantedTtls(Collection<Long> leases) {
    LeaseGrpc.LeaseFutureStub stub = LeaseGrpc.newFutureStub(member.channel());
    Map<Long, Long> ttls = new TreeMap<>();
    for (List<Long> ids : Iterables.partition(leases, CALLS_IN_FLIGHT)) {
      var calls =
          ids.stream()
              .map(
                  id -> stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()))
              .toList();
      for (int i = 0; i < ids.size(); i++) {
        ttls.put(ids.get(i), await(calls.get(i)).getGrantedTTL());
      }
    }
    ttls.values().removeIf(ttl -> ttl <= 0);
    return ttls;
  }

  /** Waits for the result of a call, and throws its failure as a blocking gRPC stub would. */
  private static <T> T await(Future<T> call) {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException(Status.trailersFromThrowable(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    }
  }

  /**
   * A value that changes with the users, roles and permissions. etcd before 3.5 doesn't tell the auth revision, so that
   * users are assumed to have changed if there are any.
   */
  final String authVersion() {
    AuthGrpc.AuthBlockingStub auth = member.auth();
    try {
      AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
      return authVersion(status.getAuthRevision(), status.getEnabled());
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      boolean hasUsers =
          auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersCount() > 0;
      return hasUsers ? "unknown" : authVersion(FIRST_AUTH_REVISION, false);
    }
  }

  private static String authVersion(long revision, boolean isEnabled) {
    return revision + (isEnabled ? " enabled" : " disabled");
  }

  @Override
  public void close() {
    member.close();
  }
}
