package io.balsa.examples.chaos.client;

import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.ClusterGrpc;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.admin.AdminGrpc;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.netty.handler.ssl.SslContext;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The gRPC stubs for one member, with one connection and without retries. Blocking calls have a deadline. */
public final class MemberCalls implements AutoCloseable {
  private static final int RESPONSE_BYTES_MAX = 64 << 20;

  private final ClusterMember member;
  private final ManagedChannel connection;
  private final Channel channel;
  private final Duration timeout;

  /** @param tls empty for a plaintext connection */
  public MemberCalls(
      ClusterMember member,
      Optional<SslContext> tls,
      Duration timeout,
      ClientInterceptor... interceptors) {
    this.member = member;
    this.timeout = timeout;
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(FreePorts.HOST, member.clientPort())
            .disableRetry()
            .maxInboundMessageSize(RESPONSE_BYTES_MAX);
    this.connection =
        (tls.isPresent() ? builder.sslContext(tls.get()) : builder.usePlaintext()).build();
    this.channel = ClientInterceptors.intercept(connection, interceptors);
  }

  public ClusterMember member() {
    return member;
  }

  public Channel channel() {
    return channel;
  }

  /** Returns the connection without the interceptors, so that its calls carry no authentication token. */
  public Channel anonymousChannel() {
    return connection;
  }

  public AuthGrpc.AuthBlockingStub auth(Duration timeout) {
    return timed(AuthGrpc.newBlockingStub(channel), timeout);
  }

  public KVGrpc.KVBlockingStub kv() {
    return timed(KVGrpc.newBlockingStub(channel), timeout);
  }

  public LeaseGrpc.LeaseBlockingStub lease() {
    return timed(LeaseGrpc.newBlockingStub(channel), timeout);
  }

  /** Returns the stub for keep-alive streams, without a deadline. */
  public LeaseGrpc.LeaseStub leaseStream() {
    return LeaseGrpc.newStub(channel);
  }

  public LockGrpc.LockBlockingStub lock(Duration timeout) {
    return timed(LockGrpc.newBlockingStub(channel), timeout);
  }

  public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return timed(MaintenanceGrpc.newBlockingStub(channel), timeout);
  }

  public AdminGrpc.AdminBlockingStub admin() {
    return timed(AdminGrpc.newBlockingStub(channel), timeout);
  }

  public ClusterGrpc.ClusterBlockingStub cluster() {
    return timed(ClusterGrpc.newBlockingStub(channel), timeout);
  }

  /** Returns the stub for watches, without a deadline. */
  public WatchGrpc.WatchStub watch() {
    return WatchGrpc.newStub(channel);
  }

  /** Returns the maintenance stub with the given deadline, for slow calls. */
  public MaintenanceGrpc.MaintenanceBlockingStub maintenance(Duration timeout) {
    return timed(MaintenanceGrpc.newBlockingStub(channel), timeout);
  }

  /** Reconnects immediately instead of waiting for the backoff. */
  public void reconnect() {
    if (connection.getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
      connection.resetConnectBackoff();
    }
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }

  private static <S extends AbstractStub<S>> S timed(S stub, Duration timeout) {
    return stub.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }
}
