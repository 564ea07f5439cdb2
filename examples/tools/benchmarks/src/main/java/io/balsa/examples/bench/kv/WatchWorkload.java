package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A workload with one writer and many watchers of the same prefix. The watchers of a connection share a stream. The
 * writer puts the next value when all watchers have received the previous one. An operation is the delivery of one
 * event to one watcher. Its latency is measured from the start of the put.
 */
record WatchWorkload(int clients, int valueBytes) implements Workload {

  private static final int PREFIX = 9;
  private static final int KEYS = 1_000;

  @Override
  public String name() {
    return "watch";
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    Tally tally = new Tally(1);
    FanOut fanOut = new FanOut(tally, connections.roundRobin(), clients, Keys.value(valueBytes));
    List<WatchStream> streams = new ArrayList<>();
    int streamCount = Math.min(connections.count(), clients);
    for (int stream = 0; stream < streamCount; stream++) {
      int watchers = clients / streamCount + (stream < clients % streamCount ? 1 : 0);
      streams.add(fanOut.watch(connections.of(stream), watchers));
    }
    try {
      streams.forEach(WatchStream::awaitCreated);
      fanOut.write();
      Row row = Meter.measure(subject, tally, span);
      fanOut.throwIfFailed();
      return row;
    } finally {
      streams.forEach(WatchStream::close);
    }
  }

  /** The writer and the watchers' streams. All responses are handled on the connections' thread. */
  private static final class FanOut {
    private final Tally tally;
    private final Supplier<ManagedChannel> writer;
    private final int watchers;
    private final ByteString value;
    private final Keys keys = new Keys(PREFIX, KEYS);
    private volatile String failure = "";
    private long started;
    private int missing;

    FanOut(Tally tally, Supplier<ManagedChannel> writer, int watchers, ByteString value) {
      this.tally = tally;
      this.writer = writer;
      this.watchers = watchers;
      this.value = value;
    }

    WatchStream watch(ManagedChannel channel, int count) {
      WatchStream stream = new WatchStream(channel, this::received, this::fail);
      for (int i = 0; i < count; i++) {
        stream.create(keys.span(0, keys.space()).watch());
      }
      return stream;
    }

    /** Puts the next value. Called when all watchers have received the previous one. */
    void write() {
      if (tally.isStopped() || !failure.isEmpty()) {
        tally.clientEnded();
        return;
      }
      missing = watchers + 1;
      started = System.nanoTime();
      ClosedLoop.call(writer.get(), Request.put(keys.any(), value), this::answered);
    }

    private void answered(Status status) {
      if (!status.isOk()) {
        fail(status.toString());
      }
      arrived(1);
    }

    private void arrived(int count) {
      missing -= count;
      if (missing <= 0) {
        write();
      }
    }

    /** Records the first failure and ends the workload. */
    private void fail(String why) {
      if (failure.isEmpty()) {
        failure = why;
        tally.clientEnded();
      }
    }

    void throwIfFailed() {
      if (!failure.isEmpty()) {
        throw new HarnessException("the watch failed: " + failure);
      }
    }

    private void received(int events) {
      long nanos = System.nanoTime() - started;
      for (int i = 0; i < events; i++) {
        tally.done(nanos);
      }
      arrived(events);
    }
  }
}
