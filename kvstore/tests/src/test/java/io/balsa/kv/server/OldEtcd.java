package io.balsa.kv.server;

import io.balsa.kv.api.ApiServices;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmResponse;
import io.balsa.kv.proto.AuthGrpc;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.StatusResponse;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * A proxy that makes a member behave like etcd 3.4.23: it has no {@code AuthStatus}, renews leases under every alarm, and omits
 * the deletions of a compacted revision from watches.
 */
final class OldEtcd implements AutoCloseable {
  private final Channel member;
  private final Server server;
  private volatile long compacted;
  private volatile boolean isSilent;

  OldEtcd(Channel member) throws IOException {
    this.member = member;
    var builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
    for (ServiceDescriptor service : ApiServices.ALL) {
      var methods = ServerServiceDefinition.builder(service.getName());
      service.getMethods().stream()
          .filter(method -> !method.equals(AuthGrpc.getAuthStatusMethod()))
          .forEach(method -> add(methods, method));
      builder.addService(methods.build());
    }
    server = builder.build().start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getPort();
  }

  void omitDeletionsOf(long revision) {
    compacted = revision;
  }

  /** Lets all calls fail as if the network were cut. */
  void setSilent(boolean silent) {
    isSilent = silent;
  }

  private <Q, R> void add(ServerServiceDefinition.Builder service, MethodDescriptor<Q, R> method) {
    service.addMethod(method, this::forward);
  }

  private <Q, R> ServerCall.Listener<Q> forward(ServerCall<Q, R> call, Metadata headers) {
    if (isSilent) {
      call.close(Status.DEADLINE_EXCEEDED, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    ClientCall<Q, R> inner = member.newCall(call.getMethodDescriptor(), CallOptions.DEFAULT);
    call.sendHeaders(new Metadata());
    inner.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            call.sendMessage(translate(response));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            call.close(status, new Metadata());
          }
        },
        new Metadata());
    inner.request(Integer.MAX_VALUE);
    call.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(Q request) {
        inner.sendMessage(translate(request));
      }

      @Override
      public void onHalfClose() {
        inner.halfClose();
      }
    };
  }

  @SuppressWarnings("unchecked") // Each case returns the type that it has matched.
  private <M> M translate(M message) {
    return (M)
        switch (message) {
          case StatusResponse status -> status.toBuilder().setVersion("3.4.23").build();
          case HashKVResponse hash when compacted > 0 -> // It keeps no earlier checksums.
              hash.toBuilder().setCompactRevision(compacted).build();
          case AlarmRequest alarm -> alarm.toBuilder().setMemberID(~alarm.getMemberID()).build();
          case AlarmResponse alarms -> {
            AlarmResponse.Builder shown = alarms.toBuilder();
            shown.getAlarmsBuilderList().forEach(alarm -> alarm.setMemberID(~alarm.getMemberID()));
            yield shown.build();
          }
          case WatchResponse watch ->
              watch.toBuilder()
                  .clearEvents()
                  .addAllEvents(watch.getEventsList().stream().filter(this::isSent).toList())
                  .build();
          default -> message;
        };
  }

  private boolean isSent(Event event) {
    return event.getType() == Event.EventType.PUT || event.getKv().getModRevision() != compacted;
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
