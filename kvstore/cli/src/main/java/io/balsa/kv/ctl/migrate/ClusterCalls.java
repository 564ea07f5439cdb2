package io.balsa.kv.ctl.migrate;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.AuthStatusRequest;
import io.balsa.kv.proto.AuthStatusResponse;
import io.balsa.kv.proto.AuthUserListRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.LeaseTimeToLiveRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The calls that are made to both clusters, to compare them. All methods block. */
abstract class ClusterCalls implements AutoCloseable {

  /** The checksum of a large history takes long. */
  private static final long HASH_MINUTES = 30;

  private static final int PAGE_KEYS = 500;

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

  /** The granted TTL of a lease; empty if it has expired. */
  final Optional<Long> grantedTtl(long lease) {
    long ttl =
        member
            .leases()
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(lease).build())
            .getGrantedTTL();
    return ttl > 0 ? Optional.of(ttl) : Optional.empty();
  }

  /**
   * A value that changes with the users, roles and permissions. etcd before 3.5 doesn't tell the auth revision, so that
   * users are assumed to have changed if there are any.
   */
  final String authVersion() {
    AuthGrpc.AuthBlockingStub auth = member.auth();
    try {
      AuthStatusResponse status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
      return status.getAuthRevision() + (status.getEnabled() ? " enabled" : " disabled");
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      boolean hasUsers =
          auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersCount() > 0;
      return hasUsers ? "unknown" : "1 disabled";
    }
  }

  @Override
  public void close() {
    member.close();
  }
}
