package io.balsa.kv.server.grpc;

import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Connection;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.http.ClientCertificate;
import io.balsa.kv.http.ClientSession;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.ClientId;
import io.grpc.Attributes;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The transport of a gRPC call. gRPC enforces the call's deadline by cancelling it. */
final class GrpcCall implements CallTransport {
  private static final Attributes.Key<Connection> CONNECTION = Attributes.Key.create("connection");

  private static final Attributes.Key<Channel> SOCKET = Attributes.Key.create("socket");

  /** Hands the newest call of an anonymous connection to its {@link RequestGate}. gRPC starts it while it reads the headers. */
  static final AttributeKey<CallTransport.Listener> STARTED =
      AttributeKey.valueOf(GrpcCall.class, "started");

  /** The memory overhead of a header's name or value: its array, and the reference to it. */
  private static final int ARRAY_BYTES = 24;

  /** The send buffer of a snapshot stream. gRPC's default holds one chunk, so encoding and sending would wait for each other. */
  private static final int SNAPSHOT_BUFFER_BYTES = 512 << 10;

  /** The few headers that this program reads. Cached, because creating a key validates its name. */
  private static final Map<String, Metadata.Key<String>> KEYS = new ConcurrentHashMap<>();

  private final ServerCall<?, Object> call;
  private final Metadata headers;
  private final Connection connection;
  private final ClientSession session;
  private boolean hasSentHeaders;

  private GrpcCall(ServerCall<?, Object> call, Metadata headers, ClientSession session) {
    this.session = session;
    this.call = call;
    this.headers = headers;
    this.connection = connection(call);
  }

  /** Returns the attributes of a socket that has completed its TLS handshake, if it has one. */
  static Attributes attributes(Channel socket) {
    String name = ClientCertificate.commonName(socket);
    InetSocketAddress address =
        socket.remoteAddress() instanceof InetSocketAddress inet ? inet : null;
    Connection connection =
        new Connection(ClientId.ofPeer(name, address), address, name, socket.eventLoop(), 1);
    return Attributes.newBuilder().set(CONNECTION, connection).set(SOCKET, socket).build();
  }

  static <Q> ServerCall.Listener<Q> start(
      Dispatcher dispatcher, Rpc rpc, ServerCall<Q, Object> call, Metadata headers) {
    if (rpc == Rpc.SNAPSHOT) {
      call.setOnReadyThreshold(SNAPSHOT_BUFFER_BYTES);
    }
    Channel socket = call.getAttributes().get(SOCKET);
    ClientSession session = socket == null ? ClientSession.TRUSTED : ClientSession.of(socket);
    CallTransport.Listener events = dispatcher.start(rpc, new GrpcCall(call, headers, session));
    if (socket != null && !session.hasUser()) {
      socket.attr(STARTED).set(events);
    }
    return new Events<>(events);
  }

  /** Passes gRPC's events on to the dispatched call. */
  static final class Events<Q> extends ServerCall.Listener<Q> {
    private final CallTransport.Listener events;

    private Events(CallTransport.Listener events) {
      this.events = events;
    }

    /** Fails the call. Thread-safe. */
    void fail(Throwable failure) {
      events.fail(failure);
    }

    @Override
    public void onMessage(Q request) {
      ((RequestMarshaller.Unread) request).deliverTo(events);
    }

    @Override
    public void onHalfClose() {
      events.onHalfClose();
    }

    @Override
    public void onReady() {
      events.onReady();
    }

    @Override
    public void onCancel() {
      events.onEnd();
    }

    @Override
    public void onComplete() {
      events.onEnd();
    }
  }

  static Connection connection(ServerCall<?, ?> call) {
    return Objects.requireNonNullElse(call.getAttributes().get(CONNECTION), Connection.IN_PROCESS);
  }

  @Override
  public Connection connection() {
    return connection;
  }

  @Override
  public @Nullable String header(String name) {
    Metadata.Key<String> key = KEYS.get(name);
    if (key == null) {
      key = Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
      KEYS.put(name, key);
    }
    return headers.get(key);
  }

  /**
   * Returns the memory of the decoded headers. It can far exceed the frames' size: in HPACK, one byte can stand for a header of 4
   * KiB.
   */
  @Override
  public long headerBytes() {
    long bytes = 0;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) { // Copies only references.
      bytes += nameOrValue.length + ARRAY_BYTES;
    }
    return bytes;
  }

  @Override
  public long retainedBytes(int requestBytes) {
    return (long) RETAINED_COPIES * requestBytes;
  }

  @Override
  public void pull(int requests) {
    call.request(requests);
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void send(Object response) {
    if (!hasSentHeaders) {
      hasSentHeaders = true;
      call.sendHeaders(new Metadata());
    }
    call.sendMessage(response);
  }

  @Override
  public void close(CallStatus status) {
    Status code = Status.fromCodeValue(status.code().number());
    call.close(status.isOk() ? code : code.withDescription(status.text()), new Metadata());
  }

  @Override
  public boolean isAnonymous() {
    return session.isAnonymous();
  }

  @Override
  public void onUser() {
    session.onUser();
  }
}
