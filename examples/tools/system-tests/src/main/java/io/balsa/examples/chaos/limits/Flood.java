package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.testkit.process.Await;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/** Concurrent calls to one member, which may refuse them. Closing drops the connections. For one thread. */
final class Flood implements AutoCloseable {
  private final Testbed testbed;
  private final List<MemberCalls> connections;
  private final Map<Status.Code, Integer> ended = new ConcurrentHashMap<>();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger responses = new AtomicInteger();
  private final Metadata headers = new Metadata();
  private CallOptions options = CallOptions.DEFAULT.withExecutor(Runnable::run);
  private Duration deadline = Duration.ofSeconds(20);
  private boolean anonymous;
  private boolean reading = true;
  private int calls;

  Flood(Testbed testbed, MemberCalls target, int connections) {
    this.testbed = testbed;
    this.connections =
        Stream.generate(() -> testbed.connect(target.member())).limit(connections).toList();
  }

  void setDeadline(Duration timeout) {
    deadline = timeout;
  }

  void setAnonymous(boolean withoutToken) {
    anonymous = withoutToken;
  }

  void setReading(boolean readsResponses) {
    reading = readsResponses;
  }

  void setCompressed(boolean gzip) {
    options = options.withCompression(gzip ? "gzip" : null);
  }

  void addHeader(int bytes) {
    headers.put(Metadata.Key.of("padding", Metadata.ASCII_STRING_MARSHALLER), "h".repeat(bytes));
  }

  <Q, R> void call(MethodDescriptor<Q, R> method, Q request) {
    stream(method, List.of(request));
  }

  /** Makes numbered calls, at most {@code window + 1} at a time, and waits for their end. */
  <Q, R> void callEach(
      MethodDescriptor<Q, R> method, int count, int window, IntFunction<Q> request) {
    for (int i = 0; i < count; i++) {
      drainTo(window);
      call(method, request.apply(i));
    }
    drainTo(0);
  }

  /** Starts a call on the next connection. A stream of requests stays open. */
  <Q, R> void stream(MethodDescriptor<Q, R> method, List<Q> requests) {
    MemberCalls connection = connections.get(calls++ % connections.size());
    Channel channel = anonymous ? connection.anonymousChannel() : connection.channel();
    ClientCall<Q, R> call =
        channel.newCall(
            method, options.withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS));
    Metadata ownHeaders = new Metadata();
    ownHeaders.merge(headers);
    open.incrementAndGet();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            responses.incrementAndGet();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.merge(status.getCode(), 1, Integer::sum);
            open.decrementAndGet();
          }
        },
        ownHeaders);
    if (reading) {
      call.request(Integer.MAX_VALUE);
    }
    requests.forEach(call::sendMessage);
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
  }

  /** Waits until at most this many calls are open. */
  void drainTo(int remaining) {
    Await.until("the calls have ended", testbed.patience(), () -> open.get() <= remaining);
  }

  /** Keeps the calls open for some time, unless the member ends them all. */
  void hold(Duration time) {
    var _ = Await.holds(time, () -> open.get() == 0);
  }

  boolean hasEnded() {
    return open.get() == 0;
  }

  int responses() {
    return responses.get();
  }

  @Override
  public String toString() {
    return responses + " responses, " + open + " calls open, ended: " + new TreeMap<>(ended);
  }

  @Override
  public void close() {
    connections.forEach(MemberCalls::close);
  }
}
