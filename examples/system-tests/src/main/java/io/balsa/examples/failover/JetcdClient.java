package io.balsa.examples.failover;

import io.balsa.kv.testkit.process.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Writes, reads and watches a key and keeps a lease alive, as an application does with jetcd. Prints "ok" after each
 * success, and a line that starts with "error" after each failure.
 */
final class JetcdClient {
  private static final ByteSequence KEY = bytes("jetcd");
  private static final long TIMEOUT_SECONDS = 10;

  /** A client notices only after some time that a member with its watch is paused. */
  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(30);

  private static final long LEASE_SECONDS = 10;
  private static final Duration PAUSE = Duration.ofMillis(20);

  private final Client client;
  private final AtomicLong watched = new AtomicLong();

  private JetcdClient(Client client) {
    this.client = client;
  }

  public static void main(String[] args) throws InterruptedException {
    new JetcdClient(Client.builder().endpoints(args[0].split(",")).build()).run();
  }

  private void run() throws InterruptedException {
    var unused =
        client
            .getWatchClient()
            .watch(
                KEY,
                Watch.listener(
                    response ->
                        response
                            .getEvents()
                            .forEach(
                                event ->
                                    watched.accumulateAndGet(
                                        number(event.getKeyValue()), Math::max)),
                    failure -> report("watch", failure)));
    Thread leases = new Thread(this::keepLease, "lease");
    leases.setDaemon(true);
    leases.start();
    long failed = 0; // the latest value whose put failed; it may still be written later
    for (long value = 1; ; value++) {
      ByteSequence text = bytes(Long.toString(value));
      boolean wrote = attempt("put", () -> client.getKVClient().put(KEY, text)).isPresent();
      if (!wrote) {
        failed = value;
      }
      Optional<Long> read =
          attempt("get", () -> client.getKVClient().get(KEY))
              .map(response -> number(response.getKvs().get(0)));
      if (wrote && read.isPresent() && read.get() != value && read.get() > failed) {
        report("get", "stale value");
      }
      if (wrote && !isWatched(value)) {
        report("watch", "no event");
      }
      Await.pause(PAUSE);
    }
  }

  private static <T> Optional<T> attempt(String operation, Supplier<CompletableFuture<T>> call)
      throws InterruptedException {
    try {
      T result = call.get().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      System.out.println("ok");
      return Optional.of(result);
    } catch (ExecutionException e) {
      report(operation, Objects.requireNonNull(e.getCause()));
    } catch (TimeoutException e) {
      report(operation, "no response");
    }
    return Optional.empty();
  }

  private boolean isWatched(long value) {
    return Await.holds(WATCH_TIMEOUT, () -> watched.get() >= value);
  }

  private void keepLease() {
    try {
      while (true) {
        var lease = attempt("lease", () -> client.getLeaseClient().grant(LEASE_SECONDS));
        if (lease.isPresent()) {
          CompletableFuture<String> end = new CompletableFuture<>();
          try (var unused =
              client.getLeaseClient().keepAlive(lease.get().getID(), new KeepAlive(end))) {
            report("lease", end.join());
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private record KeepAlive(CompletableFuture<String> end)
      implements StreamObserver<LeaseKeepAliveResponse> {
    @Override
    public void onNext(LeaseKeepAliveResponse response) {}

    @Override
    public void onError(Throwable failure) {
      end.complete(failure.toString());
    }

    @Override
    public void onCompleted() {
      end.complete("expired");
    }
  }

  private static void report(String operation, Object error) {
    System.out.println("error " + operation + ": " + error.toString().replace('\n', ' '));
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static long number(KeyValue entry) {
    return Long.parseLong(entry.getValue().toString(StandardCharsets.UTF_8));
  }
}
