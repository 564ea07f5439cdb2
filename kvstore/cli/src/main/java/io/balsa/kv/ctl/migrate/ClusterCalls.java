package io.balsa.kv.ctl.migrate;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.lease.LeaseHold;
import io.balsa.kv.proto.AuthRoleListRequest;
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
import io.balsa.kv.proto.LeaseTimeToLiveResponse;
import io.grpc.Status;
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
import java.util.function.Function;
import java.util.stream.Collectors;

/** The calls that are made to both a standby cluster and its source, to compare them. All methods block. */
abstract class ClusterCalls implements AutoCloseable {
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

  final long clusterId() {
    return member.status().getHeader().getClusterId();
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

  /** Returns the granted TTL of each lease that still exists. */
  final Map<Long, Long> grantedTtls(Collection<Long> leases) {
    Map<Long, Long> ttls =
        new TreeMap<>(
            Maps.transformValues(timesToLive(leases), LeaseTimeToLiveResponse::getGrantedTTL));
    ttls.values().removeIf(ttl -> ttl <= 0);
    return ttls;
  }

  final Map<Long, LeaseTimeToLiveResponse> timesToLive(Collection<Long> leases) {
    LeaseGrpc.LeaseFutureStub stub = LeaseGrpc.newFutureStub(member.channel());
    return callForEach(
        leases, id -> stub.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build()));
  }

  /** Whether a planned promotion has left a {@link LeaseHold}. */
  final boolean holdsLeases() {
    return !grantedTtls(List.of(LeaseHold.ID)).isEmpty();
  }

  /** Makes a call for each lease, several at a time, and returns the responses. */
  static <T> Map<Long, T> callForEach(Collection<Long> leases, Function<Long, Future<T>> call) {
    Map<Long, T> responses = new TreeMap<>();
    for (List<Long> ids : Iterables.partition(leases, CALLS_IN_FLIGHT)) {
      List<Future<T>> calls = ids.stream().map(call).toList();
      for (int i = 0; i < ids.size(); i++) {
        responses.put(ids.get(i), await(calls.get(i)));
      }
    }
    return responses;
  }

  /** Waits for the result of a call, and throws its failure as a blocking gRPC stub would. */
  static <T> T await(Future<T> call) {
    try {
      return call.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException(Status.trailersFromThrowable(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    }
  }

  /** The auth revision, and whether authentication is enabled. etcd enables it without a new revision. */
  record AuthVersion(long revision, boolean isEnabled) {
    static final AuthVersion FIRST = new AuthVersion(1, false);
  }

  /** Fails with UNIMPLEMENTED on etcd before 3.5. */
  final AuthVersion authVersion() {
    AuthStatusResponse status = member.auth().authStatus(AuthStatusRequest.getDefaultInstance());
    return new AuthVersion(
        Math.max(AuthVersion.FIRST.revision(), status.getAuthRevision()), status.getEnabled());
  }

  final Set<String> users() {
    return Set.copyOf(
        member.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList());
  }

  final Set<String> roles() {
    return Set.copyOf(
        member.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList());
  }

  @Override
  public void close() {
    member.close();
  }
}
