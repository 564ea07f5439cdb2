package io.balsa.kv.simulator.peer;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.proto.admin.PeerObservation;
import io.balsa.kv.proto.admin.PeerObservation.Failure;
import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.testkit.world.SimConnection;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outbound connection to a peer, with the states and delays of the TCP transport's. The handshake and requests
 * arrive in order. Raft's messages are packets, so they suffer all faults that Raft must tolerate.
 */
final class PeerLink {
  static final int SILENT_TICKS_MAX = 3;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));

  /** A lost connection that was open for this long is reopened without a delay. */
  private static final long PROVEN_NANOS = World.SECOND;

  private enum State {
    IDLE,
    CONNECTING,
    READY,
    BACKING_OFF,
    CLOSED
  }

  private record Socket(PeerTransport server, SimConnection connection) {}

  private record Request(Bytes body, Duration timeout, CompletableFuture<Bytes> response) {}

  private final PeerTransport owner;
  private final SimProcess process;
  private final NodeId peer;
  private final List<GroupMessage> unsentMessages = new ArrayList<>();
  private final List<Request> unsentRequests = new ArrayList<>();
  private final List<Request> sentRequests = new ArrayList<>();
  private State state = State.IDLE;
  private @Nullable Socket socket;

  /** Grows whenever a connection or a delay ends, which makes its remaining events obsolete. */
  private int generation;

  private String endpoint;
  private @Nullable String claimedEndpoint;
  private boolean usesClaimed;
  private boolean isRetained = true;

  /** Whether a lost connection awaits its first retry. If that is refused, the peer's process has ended. */
  private boolean isLossUnconfirmed;

  private int retries;
  private boolean hasBeenOpen;
  private long readySinceNanos;
  private long downSinceNanos;
  private Failure lastFailure = Failure.NONE;
  private int silentTicks;

  /**
   * The number of failed attempts. The link tries the next URL after every two, because every second attempt may use the endpoint
   * that the peer has announced.
   */
  private int failures;

  PeerLink(PeerTransport owner, NodeId peer, String endpoint) {
    this.owner = owner;
    this.process = owner.process;
    this.peer = peer;
    this.downSinceNanos = process.nanoTime();
    this.endpoint = endpoint;
  }

  PeerObservation.Builder observe() {
    boolean isOpen = state == State.READY;
    boolean isReconnecting = !isOpen && hasBeenOpen && lastFailure == Failure.NONE;
    return PeerObservation.newBuilder()
        .setOutbound(isOpen)
        .setOutboundAgeMs(
            (process.nanoTime() - (isOpen ? readySinceNanos : downSinceNanos)) / World.MILLI)
        .setFailure(lastFailure)
        .setError(isReconnecting ? "connection lost" : "");
  }

  /** Sets whether the connection is reopened even if there is nothing to send. */
  void setRetained(boolean retained) {
    isRetained = retained;
    if (retained) {
      open();
    }
  }

  /** Uses another endpoint from the next attempt on. */
  void moveTo(String moved) {
    if (!moved.equals(endpoint)) {
      endpoint = moved;
      usesClaimed = false;
      retries = 0;
      retryNow();
    }
  }

  /**
   * Retries the outbound connection at once, because the peer has connected to this member. Failed attempts alternate between the
   * known endpoint and the one that the peer has announced.
   */
  void onPeerConnected(@Nullable String claimed) {
    claimedEndpoint = claimed;
    retryNow();
  }

  void repeatHandshake() {
    if (socket != null) {
      onLost();
    }
  }

  void close() {
    disconnect(State.CLOSED);
  }

  // Sending.

  void send(List<GroupMessage> messages) {
    open();
    if (state == State.READY && socket != null) {
      PeerTransport server = socket.server();
      long bytes = 0;
      for (GroupMessage message : messages) {
        bytes += message.message().sizeBytes();
      }
      Runnable arrival =
          () -> server.process.io().execute(() -> server.onMessages(owner.self, messages));
      if (!owner.ports.network.send(process, server.process.host(), bytes, arrival)) {
        discard(messages);
      }
    } else if (state == State.CONNECTING) {
      unsentMessages.addAll(messages);
    } else {
      discard(messages);
    }
  }

  private void discard(List<GroupMessage> messages) {
    for (GroupMessage message : messages) {
      if (message.message() instanceof ProposeRequest) {
        process.io().execute(() -> owner.deliver(raft -> raft.onDiscarded(peer, message)));
      }
    }
  }

  CompletableFuture<Bytes> request(Bytes body, Duration timeout) {
    Request request = new Request(body, timeout, new CompletableFuture<>());
    open();
    if (state == State.READY && socket != null) {
      transmit(request, socket);
    } else if (state == State.CONNECTING) {
      unsentRequests.add(request);
    } else {
      fail(request, "not connected");
    }
    RaftRuntime.Timer deadline =
        process.io().schedule(timeout, () -> fail(request, "no response in time"));
    return request.response().whenComplete((response, failure) -> deadline.cancel());
  }

  private void transmit(Request request, Socket to) {
    sentRequests.add(request);
    to.connection().toServer(() -> handle(request, to));
  }

  /** Handles a request in the peer's process, and sends the response back. */
  private void handle(Request request, Socket to) {
    CompletableFuture<Bytes> result = to.server().onRequest(owner.self, request.body());
    RaftRuntime.Timer deadline =
        to.server().process.io().schedule(request.timeout(), () -> result.cancel(false));
    var _ =
        result.whenComplete((body, failure) -> {
          deadline.cancel();
          to.connection().toClient(() -> onResponse(request, body, failure));
        });
  }

  private void onResponse(Request request, Bytes body, @Nullable Throwable failure) {
    if (failure != null && sentRequests.contains(request)) {
      fail(request, String.valueOf(failure.getMessage()));
    } else if (sentRequests.remove(request)) {
      request.response().complete(body);
    }
  }

  private void fail(Request request, String reason) {
    unsentRequests.remove(request);
    NoResponseException failure = noResponse(reason, sentRequests.remove(request));
    process.io().execute(() -> request.response().completeExceptionally(failure));
  }

  static NoResponseException noResponse(String reason, boolean isOutcomeUnknown) {
    return new NoResponseException(new IOException(reason), isOutcomeUnknown);
  }

  // Connecting.

  void open() {
    if (state != State.IDLE || !owner.isOpen()) {
      return;
    }
    state = State.CONNECTING;
    String[] urls =
        (usesClaimed && claimedEndpoint != null ? claimedEndpoint : endpoint).split(",", -1);
    HostAndPort address = HostAndPort.of(URI.create(urls[failures / 2 % urls.length]));
    PeerTransport server = owner.ports.dial(process, address);
    if (server == null && !owner.ports.isSilent(process.host(), address.host())) {
      process.io().schedule(owner.ports.roundTrip(), unlessObsolete(this::onConnectionRefused));
      return;
    }
    process.io().schedule(CONNECT_TIMEOUT, unlessObsolete(() -> onConnectTimeout(address)));
    if (server != null) {
      int attempt = generation;
      SimConnection connection =
          new SimConnection(
              owner.ports.network, process, server.process, unlessObsolete(this::onLost), () -> {});
      Socket opened = new Socket(server, connection);
      socket = opened;
      connection.toServer(() -> {
        if (attempt == generation) {
          PeerTransport.Handshake answer = server.accept(owner, peer, connection);
          connection.toClient(unlessObsolete(() -> onHandshake(answer, opened)));
        }
      });
    }
  }

  private Runnable unlessObsolete(Runnable event) {
    int current = generation;
    return () -> {
      if (current == generation) {
        event.run();
      }
    };
  }

  private void onHandshake(PeerTransport.Handshake answer, Socket opened) {
    isLossUnconfirmed = false;
    if (answer instanceof PeerTransport.Accepted) {
      state = State.READY;
      hasBeenOpen = true;
      lastFailure = Failure.NONE;
      readySinceNanos = process.nanoTime();
      silentTicks = 0;
      if (!unsentMessages.isEmpty()) {
        send(List.copyOf(unsentMessages));
      }
      unsentRequests.forEach(request -> transmit(request, opened));
      unsentMessages.clear();
      unsentRequests.clear();
    } else {
      lastFailure = Failure.REJECTED;
      backOff();
    }
    owner.onHandshake(peer, answer);
  }

  private void onConnectTimeout(HostAndPort address) {
    if (state == State.CONNECTING) {
      boolean isAccepted = socket != null && !owner.ports.isSilent(process.host(), address.host());
      lastFailure = isAccepted ? Failure.SILENT : Failure.TIMEOUT;
      isLossUnconfirmed = false;
      backOff();
    }
  }

  private void onConnectionRefused() {
    lastFailure = Failure.REFUSED;
    backOff();
    if (isLossUnconfirmed) {
      isLossUnconfirmed = false;
      owner.deliver(raft -> raft.onPeerUnreachable(peer));
    }
  }

  /** Simulates the TCP transport's pings: replaces a connection on which the peer can't answer. */
  void checkLiveness() {
    if (state == State.READY && socket != null) {
      SimProcess server = socket.server().process;
      boolean isSilent = server.isPaused() || owner.ports.isSilent(process.host(), server.host());
      silentTicks = isSilent ? silentTicks + 1 : 0;
      if (silentTicks > SILENT_TICKS_MAX) {
        onLost();
      }
    }
  }

  private void onLost() {
    isLossUnconfirmed |= state == State.READY && isRetained;
    if (state == State.READY && process.nanoTime() - readySinceNanos >= PROVEN_NANOS) {
      retries = 0;
      reconnect();
    } else {
      backOff();
    }
  }

  private void backOff() {
    disconnect(State.BACKING_OFF);
    failures++;
    usesClaimed = !usesClaimed && claimedEndpoint != null;
    long backoffNanos = BACKOFF.pause(retries++).toNanos();
    long delayNanos = process.random().nextLong(backoffNanos / 2, backoffNanos);
    process.io().schedule(Duration.ofNanos(delayNanos), unlessObsolete(this::reconnect));
  }

  private void retryNow() {
    if (state == State.BACKING_OFF) {
      reconnect();
    }
  }

  private void reconnect() {
    disconnect(State.IDLE);
    if (isRetained) {
      open();
    }
  }

  private void disconnect(State next) {
    if (state == State.READY) {
      downSinceNanos = process.nanoTime();
    }
    state = next;
    generation++;
    if (socket != null) {
      socket.connection().close();
      socket = null;
    }
    discard(unsentMessages);
    unsentMessages.clear();
    Stream.concat(sentRequests.stream(), unsentRequests.stream())
        .toList()
        .forEach(request -> fail(request, "connection lost"));
  }
}
