package io.balsa.kv.simulator.client;

import com.google.protobuf.Message;
import io.balsa.kv.call.CallTransport;
import io.balsa.kv.call.Connection;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.model.WireMessage;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.member.MemberProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The member's side of a {@link SimCall}. Like gRPC, it reports the call's events on the member's thread for clients. */
final class SimTransport implements CallTransport {

  private final Clients clients;
  private final SimCall call;
  private final MemberProcess process;
  private final Connection connection;
  private final Map<String, String> headers;
  private final int windowBytes;
  private final Pipe toMember;
  private final Pipe toClient;
  private final Deque<Message> requests = new ArrayDeque<>(2);

  /** Receives the call's events on the member. Null before the headers have arrived, and after the end was reported. */
  private CallTransport.@Nullable Listener listener;

  private int pulled;
  private long unreadBytes;
  private boolean isHalfClosePending;
  private boolean isClosed;

  SimTransport(Clients clients, SimCall call, MemberProcess process, Dispatcher dispatcher) {
    this.clients = clients;
    this.call = call;
    this.process = process;
    this.connection = call.client().connection(process.clientLane());
    this.headers = call.client().headers();
    this.windowBytes = clients.faults().windowBytes();
    this.toMember = new Pipe(clients.world(), clients.faults(), this::onMember);
    this.toClient = new Pipe(clients.world(), clients.faults(), Runnable::run);
    clients.transports().add(this);
    toMember.send(() -> listener = isClosed ? null : dispatcher.start(call.rpc(), this));
  }

  boolean isHeld() {
    return listener != null && process.runtime().isAlive();
  }

  MemberProcess process() {
    return process;
  }

  // ---- from the client ----

  void request(Message request) {
    mayBreak();
    toMember.send(() -> requests.add(request));
  }

  void halfClose() {
    toMember.send(() -> isHalfClosePending = true);
  }

  void cancel() {
    toMember.send(this::end);
  }

  void onRead(Message response) {
    boolean wasReady = isReady();
    unreadBytes -= response.getSerializedSize();
    if (!wasReady && isReady()) {
      toMember.send(this::onWindowUpdate);
    }
  }

  private void mayBreak() {
    if (clients.faults().breaks()) {
      call.onDisturbed();
      toMember.cut(this::end);
      toClient.cut(() -> call.receive(Statuses.BROKEN));
    }
  }

  // ---- on the member ----

  void onPortClosed() {
    markClosed(Statuses.BROKEN);
    toClient.cut(() -> call.receive(Statuses.BROKEN));
    onMember(this::end);
  }

  private void onMember(Runnable event) {
    var _ =
        process
            .clientLane()
            .tryExecute(() -> {
              event.run();
              deliverRequests();
            });
  }

  private void deliverRequests() {
    while (listener != null && !isClosed && pulled > 0 && !requests.isEmpty()) {
      pulled--;
      Message request = requests.remove();
      clients.world().trace().log("call", () -> call + " " + MessageText.of(request));
      clients.report(oracle -> oracle.onRequest(call, request));
      listener.onRequest(request);
    }
    if (listener != null && !isClosed && isHalfClosePending && requests.isEmpty()) {
      isHalfClosePending = false;
      listener.onHalfClose();
    }
  }

  private void onWindowUpdate() {
    if (isClosed) {
      end();
    } else if (listener != null) {
      listener.onReady();
    }
  }

  private void end() {
    markClosed(Statuses.CANCELLED);
    CallTransport.Listener last = listener;
    listener = null;
    if (last != null) {
      last.onEnd();
    }
  }

  private void markClosed(CallStatus status) {
    if (!isClosed) {
      isClosed = true;
      clients.transports().remove(this);
      clients.world().trace().note("call", () -> call + ": " + status.code() + " " + status.text());
      clients.report(oracle -> oracle.onMemberEnd(call, status));
    }
  }

  @Override
  public Connection connection() {
    return connection;
  }

  @Override
  public @Nullable String header(String name) {
    return headers.get(name);
  }

  @Override
  public long headerBytes() {
    long bytes = 0;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      bytes += header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  @Override
  public void pull(int count) {
    pulled += count;
    if (!requests.isEmpty()) {
      onMember(() -> {});
    }
  }

  @Override
  public boolean isReady() {
    return unreadBytes < windowBytes;
  }

  @Override
  public void send(Object response) {
    if (isClosed) {
      return;
    }
    Message message = response instanceof WireMessage wire ? decode(wire) : (Message) response;
    unreadBytes += message.getSerializedSize();
    clients.report(oracle -> oracle.onSend(call, message));
    mayBreak();
    toClient.send(() -> call.receive(message));
  }

  private Message decode(WireMessage wire) {
    try {
      return clients.responseType(call.rpc()).getParserForType().parseFrom(wire.toByteArray());
    } catch (IOException e) {
      clients.world().fail(e);
      throw new UncheckedIOException(e);
    }
  }

  /** Sends the status. The call ends, and frees its memory, only when its responses fit into the flow-control window. */
  @Override
  public void close(CallStatus status) {
    markClosed(status);
    toClient.send(() -> call.receive(status));
    if (isReady()) {
      onMember(this::end);
    }
  }

  /** Always true: each call is treated as the first one of a connection that hasn't authenticated yet. */
  @Override
  public boolean isAnonymous() {
    return true;
  }
}
