package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.LeaseLeasesRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberAddResponse;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberListResponse;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberPromoteResponse;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.MemberRemoveResponse;
import io.balsa.kv.proto.MemberUpdateRequest;
import io.balsa.kv.proto.MemberUpdateResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.election.ElectionGrpc;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** A connection to one member, with shortcuts for common requests. */
public final class MemberClient implements AutoCloseable {
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final int TIMEOUT_SECONDS = 30;

  private final ManagedChannel channel;

  public MemberClient(Cluster cluster, int member) {
    this.channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.member(member).clientPort())
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            // A small window limits the data in flight to a slow client.
            .flowControlWindow(64 * 1024)
            .build();
  }

  ManagedChannel channel() {
    return channel;
  }

  LockGrpc.LockBlockingStub lock() {
    return LockGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns a stub without a deadline, for calls that wait. */
  LockGrpc.LockFutureStub lockAsync() {
    return LockGrpc.newFutureStub(channel);
  }

  ElectionGrpc.ElectionBlockingStub election() {
    return ElectionGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  ElectionGrpc.ElectionFutureStub electionAsync() {
    return ElectionGrpc.newFutureStub(channel);
  }

  long grant(long ttlSeconds) {
    return lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build()).getID();
  }

  void revoke(long lease) {
    var _ = lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  List<Long> leases() {
    return lease().leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList().stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  /** Returns the keys of a lock or election in the order of their creation. */
  List<KeyValue> queue(String name) {
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(name + "/"))
                .setRangeEnd(ByteString.copyFromUtf8(name + "0"))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND)
                .build())
        .getKvsList();
  }

  AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(channel());
  }

  void setQuota(String prefix, long bytes) {
    var quota = PrefixQuota.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setBytes(bytes);
    var _ = admin().setLimit(SetLimitRequest.newBuilder().setQuota(quota).build());
  }

  void setRate(String client, long callsPerSecond) {
    var rate = RateLimit.newBuilder().setClient(client).setCallsPerSecond(callsPerSecond);
    var _ = admin().setLimit(SetLimitRequest.newBuilder().setRate(rate).build());
  }

  KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  LeaseGrpc.LeaseBlockingStub lease() {
    return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return MaintenanceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  ClusterGrpc.ClusterBlockingStub cluster() {
    return ClusterGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  MemberListResponse memberList(boolean linearizable) {
    return cluster()
        .memberList(MemberListRequest.newBuilder().setLinearizable(linearizable).build());
  }

  /** Adds a member. An empty URL is left out of the request. */
  MemberAddResponse memberAdd(String peerUrl, boolean learner) {
    MemberAddRequest.Builder request = MemberAddRequest.newBuilder().setIsLearner(learner);
    if (!peerUrl.isEmpty()) {
      request.addPeerURLs(peerUrl);
    }
    return cluster().memberAdd(request.build());
  }

  MemberRemoveResponse memberRemove(long id) {
    return cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
  }

  MemberUpdateResponse memberUpdate(long id, String peerUrl) {
    return cluster()
        .memberUpdate(MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(peerUrl).build());
  }

  MemberPromoteResponse memberPromote(long id) {
    return cluster().memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
  }

  public long put(String key, String value) {
    return kv().put(putRequest(key, value)).getHeader().getRevision();
  }

  /** Returns the value, or "absent" if the key doesn't exist. */
  public String get(String key) {
    var answer = kv().range(rangeRequest(key));
    return answer.getCount() == 0 ? "absent" : answer.getKvs(0).getValue().toStringUtf8();
  }

  /** Returns the number of puts since the key was created. */
  public long version(String key) {
    return kv().range(rangeRequest(key)).getKvs(0).getVersion();
  }

  static PutRequest putRequest(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value))
        .build();
  }

  static RangeRequest rangeRequest(String key) {
    return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  /** Asserts that a call fails with the code and text of this error. */
  static void assertFails(KvError error, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            StatusRuntimeException.class,
            e -> {
              assertThat(e.getStatus().getDescription()).isEqualTo(error.text());
              assertThat(e.getStatus().getCode().value()).isEqualTo(error.code().number());
            });
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
