package io.balsa.kv.ctl.cluster;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.SynchronizedHistogram;
import org.jspecify.annotations.Nullable;

/** Writes keys with several requests at a time, and measures the requests. Not thread-safe. */
final class WriteLoad {
  private static final long MICROS_MAX = TimeUnit.MINUTES.toMicros(10);
  private static final int DIGITS = 3;
  private static final double MICROS = 1e6;

  private final Client client;
  private final ByteString prefix;
  private final ByteString padding;
  private final ByteString value;
  private final int requestsInFlight;
  private final SynchronizedHistogram micros = new SynchronizedHistogram(MICROS_MAX, DIGITS);
  private final Map<String, Integer> errors = new ConcurrentHashMap<>();
  private long elapsedNanos;

  /** @param keyBytes the approximate size of each key */
  WriteLoad(Client client, String prefix, int keyBytes, int valueBytes, int requestsInFlight) {
    this.client = client;
    this.prefix = ByteString.copyFromUtf8(prefix);
    this.padding = ByteString.copyFromUtf8("/" + "k".repeat(keyBytes));
    this.value = ByteString.copyFrom(new byte[valueBytes]);
    this.requestsInFlight = requestsInFlight;
  }

  /**
   * Writes keys until all of them are written, or the process is stopped.
   *
   * @param perSecond the number of requests per second; 0 for as many as possible
   */
  void run(long keys, int perSecond, StopSignal stop) throws InterruptedException {
    Semaphore free = new Semaphore(requestsInFlight);
    KVGrpc.KVFutureStub members = KVGrpc.newFutureStub(client.store().channel());
    long start = System.nanoTime();
    for (long i = 0; i < keys && !stop.isRequested(); i++) {
      if (perSecond > 0) {
        long due = start + i * TimeUnit.SECONDS.toNanos(1) / perSecond;
        if (stop.await(Duration.ofNanos(Math.max(0, due - System.nanoTime())))) {
          break;
        }
      }
      free.acquire();
      ByteString key = prefix.concat(ByteString.copyFromUtf8(Long.toString(i))).concat(padding);
      Futures.addCallback(
          members
              .withDeadlineAfter(MICROS_MAX, TimeUnit.MICROSECONDS)
              .put(PutRequest.newBuilder().setKey(key).setValue(value).build()),
          new Measurement(free),
          MoreExecutors.directExecutor());
    }
    free.acquire(requestsInFlight);
    elapsedNanos = System.nanoTime() - start;
  }

  private final class Measurement implements FutureCallback<PutResponse> {
    private final Semaphore free;
    private final long start = System.nanoTime();

    Measurement(Semaphore free) {
      this.free = free;
    }

    @Override
    public void onSuccess(@Nullable PutResponse response) {
      long took = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - start);
      micros.recordValue(Math.min(took, MICROS_MAX));
      free.release();
    }

    @Override
    public void onFailure(Throwable failure) {
      errors.merge(CallFailure.describe(Status.fromThrowable(failure)), 1, Integer::sum);
      free.release();
    }
  }

  double perSecond() {
    return micros.getTotalCount() * 1e9 / Math.max(1, elapsedNanos);
  }

  double slowestSeconds() {
    return micros.getMaxValue() / MICROS;
  }

  double deviationSeconds() {
    return micros.getTotalCount() == 0 ? 0 : micros.getStdDeviation() / MICROS;
  }

  /** Returns the number of failed requests for each error. */
  Map<String, Integer> errors() {
    return errors;
  }
}
