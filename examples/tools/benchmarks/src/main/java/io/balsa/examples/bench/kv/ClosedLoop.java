package io.balsa.examples.bench.kv;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Clients that always have exactly one call in flight each. They run on the connections' thread. */
public final class ClosedLoop {
  private final RequestSource source;
  private final Tally tally;
  private long started;

  private ClosedLoop(RequestSource source, Tally tally) {
    this.source = source;
    this.tally = tally;
  }

  /**
   * Starts the clients. They stop when the tally ends the round or the source has no more requests. A single client uses all
   * connections in turn.
   */
  public static void start(
      Connections connections, int clients, RequestSource source, Tally tally) {
    ClosedLoop loop = new ClosedLoop(source, tally);
    for (int client = 0; client < clients; client++) {
      ManagedChannel own = connections.of(client);
      Supplier<ManagedChannel> channel = clients == 1 ? connections.roundRobin() : () -> own;
      connections.thread().execute(() -> loop.next(channel));
    }
  }

  private void next(Supplier<ManagedChannel> channel) {
    Request<?> request = tally.isOver() ? null : source.at(started++);
    if (request == null) {
      tally.clientEnded();
    } else {
      call(channel.get(), request, tally, () -> next(channel));
    }
  }

  /** Makes one call, records its result in the tally, and runs {@code then}. */
  static void call(ManagedChannel channel, Request<?> request, Tally tally, Runnable then) {
    long start = System.nanoTime();
    call(
        channel,
        request,
        status -> {
          tally.ended(status.isOk() ? "" : status.toString(), start);
          then.run();
        });
  }

  /** Makes one call and reports its status on the connection's thread. */
  static <Q> void call(ManagedChannel channel, Request<Q> request, Consumer<Status> onEnd) {
    AsyncCall.start(channel, request.method(), request.message(), size -> {}, onEnd);
  }
}
