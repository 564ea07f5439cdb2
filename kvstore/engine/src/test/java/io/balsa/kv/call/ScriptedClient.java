package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.rpc.CallStatus;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** The transport of one call, whose events and flow control a test scripts. */
public final class ScriptedClient implements CallTransport {
  public final BlockingQueue<Object> sent = new LinkedBlockingQueue<>();
  public final CompletableFuture<CallStatus> end = new CompletableFuture<>();
  public final AtomicInteger pulled = new AtomicInteger();
  public final CallTransport.Listener events;
  public volatile boolean ready;

  /** The number of responses to accept while not {@link #ready}. */
  final AtomicInteger readyFor = new AtomicInteger();

  final AtomicInteger sentTooSoon = new AtomicInteger();

  /** Receives an element each time the handler finds that the client isn't ready. */
  final BlockingQueue<Boolean> notReady = new LinkedBlockingQueue<>();

  private final Map<String, String> headers;
  private final Authenticator auth;

  public ScriptedClient(Dispatcher dispatcher, Rpc rpc) {
    this(dispatcher, rpc, Map.of());
  }

  ScriptedClient(Dispatcher dispatcher, Rpc rpc, Map<String, String> headers) {
    this.headers = headers;
    this.auth = dispatcher.auth();
    this.events = dispatcher.start(rpc, this);
  }

  public void sendOnly(Message request) {
    events.onRequest(request);
    events.onHalfClose();
  }

  @Override
  public Connection connection() {
    return Connection.IN_PROCESS;
  }

  @Override
  public @Nullable String header(String name) {
    return headers.get(name);
  }

  @Override
  public long headerBytes() {
    return headers.toString().length();
  }

  @Override
  public long retainedBytes(int requestBytes) {
    return (long) RETAINED_COPIES * requestBytes;
  }

  @Override
  public void pull(int requests) {
    pulled.addAndGet(requests);
  }

  @Override
  public boolean isReady() {
    boolean now = ready || readyFor.get() > 0;
    if (!now) {
      notReady.add(true);
    }
    return now;
  }

  @Override
  public void send(Object response) {
    if (readyFor.getAndDecrement() <= 0 && !ready) {
      sentTooSoon.incrementAndGet();
    }
    sent.add(response);
  }

  @Override
  public void close(CallStatus status) {
    end.complete(status);
  }

  @Override
  public boolean isAnonymous() {
    return auth.state().enabled();
  }
}
