package io.balsa.raft.server.admin;

import static io.balsa.raft.model.HostIdentity.NO_CLUSTER;
import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.rpc.Failures;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the reports of the hosts, and sends them administrative requests until one succeeds. Thread-safe; all methods block. */
public final class AdminCalls {
  private static final Logger log = LoggerFactory.getLogger(AdminCalls.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClusterClient client;
  private final RaftRuntime runtime;

  public AdminCalls(ClusterClient client) {
    this.client = client;
    this.runtime = client.runtime();
  }

  /** Returns the metadata after a linearizable read. */
  public Metadata current() {
    AtomicReference<Metadata> metadata = new AtomicReference<>(Metadata.EMPTY);
    repeatOnCurrent(view -> {
      metadata.set(view.metadata());
      return NO_OBSTACLE;
    });
    return Objects.requireNonNull(metadata.get());
  }

  /**
   * Repeats an attempt with fresh reports, each time that a host has current metadata. The reports also tell the client its
   * cluster id, so that no other cluster executes a request.
   */
  private void repeatOnCurrent(Function<ClusterView, String> attempt) {
    repeat(
        client.timeout(),
        () -> {
          ClusterView view = observe(false);
          return view.current().isEmpty()
              ? "the metadata group has no leader that answers: " + view.problems()
              : attempt.apply(view);
        });
  }

  /**
   * Collects the reports of all known hosts, and then of the further hosts that their metadata names. Unless {@code isComplete},
   * the reports cover only the metadata group.
   */
  public ClusterView observe(boolean isComplete) {
    Calls.requireMayBlock();
    ClusterView view = new ClusterView();
    Set<String> asked = new HashSet<>();
    Set<String> next = client.hosts().known();
    while (!next.isEmpty()) {
      Map<String, CompletableFuture<Outcome<Bytes>>> answers = new LinkedHashMap<>();
      next.forEach(endpoint ->
          answers.put(endpoint, ask(endpoint, AdminRequest.newBuilder().setReport(isComplete))));
      answers.forEach((endpoint, answer) -> collect(view, endpoint, answer));
      asked.addAll(next);
      next = new TreeSet<>(view.metadata().endpoints());
      next.removeAll(asked);
    }
    if (!view.current().isEmpty()) {
      client.hosts().learn(view.metadata().endpoints());
    }
    return view;
  }

  private void collect(
      ClusterView view, String endpoint, CompletableFuture<Outcome<Bytes>> answer) {
    try {
      if (await(answer) instanceof Outcome.Committed<Bytes> committed) {
        HostReport report = Protobuf.decode(HostReport.parser(), committed.result());
        if (report.getCluster() == NO_CLUSTER) {
          view.problems()
              .put(
                  endpoint,
                  "belongs to no cluster yet. To join one, its seeds must name a running host");
        } else {
          view.add(endpoint, report);
        }
      } else {
        view.problems().put(endpoint, "is starting or stopping");
      }
    } catch (CompletionException e) {
      view.problems().put(endpoint, String.valueOf(Failures.unwrap(e).getMessage()));
      if (client.hosts().isForeign(endpoint)) {
        view.foreign().add(endpoint);
      }
    }
  }

  public void execute(AdminRequest.Builder request) {
    repeatOnCurrent(view ->
        sendToAny(
            view.current(),
            request
                .setVersion(view.metadata().version())
                .clearResponsiveHosts()
                .addAllResponsiveHosts(view.readyHosts(Metadata.GROUP))));
  }

  public String sendToAny(Collection<String> endpoints, AdminRequest.Builder request) {
    List<String> obstacles = new ArrayList<>();
    for (String endpoint : endpoints) {
      String obstacle = send(endpoint, request);
      if (obstacle.isEmpty()) {
        return NO_OBSTACLE;
      }
      obstacles.add(obstacle);
    }
    return String.join("; ", obstacles);
  }

  /** Returns {@code NO_OBSTACLE} if the host has executed the request, and otherwise the reason to repeat it. */
  public String send(String endpoint, AdminRequest.Builder request) {
    Outcome<Bytes> outcome;
    try {
      outcome = await(ask(endpoint, request));
    } catch (CompletionException e) {
      return endpoint + ": " + Failures.unwrap(e).getMessage();
    }
    if (outcome instanceof Outcome.Refused<Bytes> refused) {
      if (client.hosts().isPeerOfLocalServer(endpoint)) {
        return endpoint
            + ": "
            + refused.reason(); // The local server needs no permission, so it decides.
      }
      throw new IllegalStateException(refused.reason());
    } else if (outcome instanceof Outcome.Committed<Bytes> answer) {
      return answer.result().isEmpty() ? NO_OBSTACLE : endpoint + ": " + answer.result().toUtf8();
    }
    return endpoint + ": it knows no leader of the metadata group";
  }

  /**
   * Like {@link CompletableFuture#join}, with a timeout. A request to the server in this process bypasses the dialer and its
   * timeout.
   */
  private Outcome<Bytes> await(CompletableFuture<Outcome<Bytes>> answer) {
    try {
      if (runtime.await(answer, REQUEST_TIMEOUT)) {
        return answer.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new CompletionException(new TimeoutException("no response in time"));
  }

  private CompletableFuture<Outcome<Bytes>> ask(String endpoint, AdminRequest.Builder request) {
    return client
        .hosts()
        .send(endpoint, new Request(Kind.ADMINISTER, "", Protobuf.encode(request)), REQUEST_TIMEOUT)
        .thenApply(Response::outcome);
  }

  /** Repeats an attempt until it succeeds. The attempt returns {@code NO_OBSTACLE} for success, and otherwise the reason why it must be repeated. */
  public void repeat(Duration timeout, Supplier<String> attempt) {
    long start = runtime.nanoTime();
    long loggedAt = start;
    for (String obstacle = attempt.get(); !obstacle.isEmpty(); obstacle = attempt.get()) {
      long now = runtime.nanoTime();
      if (Duration.ofNanos(now - start).compareTo(timeout) >= 0 || !pause()) {
        throw new IllegalStateException(
            "not finished: " + obstacle + ". Repeat the call to continue");
      } else if (now - loggedAt >= PROGRESS_NANOS) {
        log.info("waiting: {}", obstacle);
        loggedAt = now;
      }
    }
  }

  private boolean pause() {
    try {
      return !runtime.await(new CompletableFuture<>(), PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
