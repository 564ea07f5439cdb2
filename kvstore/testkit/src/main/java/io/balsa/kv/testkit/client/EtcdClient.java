package io.balsa.kv.testkit.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.MemberPromoteRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A client of one member. Calls block up to the client's timeout, throw {@link io.grpc.StatusRuntimeException}, and are
 * never retried. A failed write may still have been applied. Thread-safe.
 */
public final class EtcdClient implements AutoCloseable {

  /** The null byte. A range request with this byte as both key and range end returns all keys. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private static final int PAGE_KEYS = 5_000;
  private static final int RESPONSE_BYTES_MAX = 64 << 20;

  private final ManagedChannel channel;
  private final Duration timeout;

  private EtcdClient(ManagedChannel channel, Duration timeout) {
    this.channel = channel;
    this.timeout = timeout;
  }

  /** Creates a client that connects on the first call and reconnects without backoff. */
  public static EtcdClient connect(InetSocketAddress member, Duration timeout) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(member)
            .usePlaintext()
            .maxInboundMessageSize(RESPONSE_BYTES_MAX)
            .build();
    return new EtcdClient(channel, timeout);
  }

  public PutResponse put(String key, String value) {
    return put(putRequest(key, value).build());
  }

  public PutResponse put(PutRequest request) {
    return timed(KVGrpc.newBlockingStub(channel)).put(request);
  }

  public static PutRequest.Builder putRequest(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }

  /** Returns the key's latest value (linearizable). */
  public Optional<KeyValue> get(String key) {
    RangeResponse response =
        range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    return response.getKvsList().stream().findFirst();
  }

  /** Returns all keys with the prefix, in order (linearizable). */
  public List<KeyValue> prefix(String prefix) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(prefixEnd(prefix))
            .build();
    return range(request).getKvsList();
  }

  public RangeResponse range(RangeRequest request) {
    return timed(KVGrpc.newBlockingStub(channel)).range(request);
  }

  public TxnResponse txn(TxnRequest request) {
    return timed(KVGrpc.newBlockingStub(channel)).txn(request);
  }

  /** Returns all data at the latest revision. A serializable read returns the member's own data, which may be stale. */
  public Contents contents(boolean serializable) {
    return contents(serializable, 0);
  }

  /** Returns all data at the revision, or at the latest one if {@code revision} is 0. Reads in pages. */
  public Contents contents(boolean serializable, long revision) {
    List<KeyValue> kvs = new ArrayList<>();
    ByteString from = ZERO;
    long readRevision = revision;
    while (true) {
      RangeRequest request =
          RangeRequest.newBuilder()
              .setKey(from)
              .setRangeEnd(ZERO)
              .setLimit(PAGE_KEYS)
              .setRevision(readRevision)
              .setSerializable(serializable)
              .build();
      RangeResponse page = range(request);
      kvs.addAll(page.getKvsList());
      readRevision = readRevision == 0 ? page.getHeader().getRevision() : readRevision;
      if (!page.getMore()) {
        return new Contents(readRevision, kvs);
      }
      from = page.getKvs(page.getKvsCount() - 1).getKey().concat(ZERO);
    }
  }

  /** Grants a lease and returns its ID. The server may choose a longer TTL. */
  public long grantLease(Duration ttl) {
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttl.toSeconds()).build();
    return timed(LeaseGrpc.newBlockingStub(channel)).leaseGrant(request).getID();
  }

  /** Returns all members (linearizable). */
  public List<Member> members() {
    return timed(ClusterGrpc.newBlockingStub(channel))
        .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
        .getMembersList();
  }

  /** Adds a member with the peer URL and returns it with its new ID. */
  public Member addMember(String peerUrl, boolean learner) {
    MemberAddRequest request =
        MemberAddRequest.newBuilder().addPeerURLs(peerUrl).setIsLearner(learner).build();
    return timed(ClusterGrpc.newBlockingStub(channel)).memberAdd(request).getMember();
  }

  /** Removes a member and returns the remaining ones. */
  public List<Member> removeMember(long id) {
    return timed(ClusterGrpc.newBlockingStub(channel))
        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build())
        .getMembersList();
  }

  /** Makes a learner a voter and returns all members. Fails if the learner hasn't caught up with the leader. */
  public List<Member> promoteMember(long id) {
    return timed(ClusterGrpc.newBlockingStub(channel))
        .memberPromote(MemberPromoteRequest.newBuilder().setID(id).build())
        .getMembersList();
  }

  public StatusResponse status() {
    return timed(MaintenanceGrpc.newBlockingStub(channel))
        .status(StatusRequest.getDefaultInstance());
  }

  /** Returns the member's hash of its history up to the revision. Slow, because the member reads the whole history. */
  public int hashKv(long revision) {
    return timed(MaintenanceGrpc.newBlockingStub(channel))
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build())
        .getHash();
  }

  /** Watches all keys with the prefix from now on. Returns when the member has created the watch. */
  public WatchFeed watchPrefix(String prefix) {
    WatchCreateRequest create =
        WatchCreateRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix))
            .setRangeEnd(prefixEnd(prefix))
            .setPrevKv(true)
            .build();
    return new WatchFeed(WatchGrpc.newBlockingV2Stub(channel), create, timeout);
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Returns the first key after all keys with the prefix. The prefix must end in an ASCII character. */
  private static ByteString prefixEnd(String prefix) {
    byte[] end = prefix.getBytes(StandardCharsets.US_ASCII);
    end[end.length - 1]++;
    return ByteString.copyFrom(end);
  }

  private <S extends AbstractStub<S>> S timed(S stub) {
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return stub.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }
}
