package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of a method of {@code RaftAdmin}. Repeats its requests until they succeed, and remembers whether one may have had an
 * effect: from then on, the call can't fail as refused. Not thread-safe; all methods block.
 */
public final class AdminCall {
  private static final Logger log = LoggerFactory.getLogger(AdminCall.class);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ClusterClient client;
  private final RaftRuntime runtime;
  private final AdminRequests requests;
  private boolean mayHaveChanged;

  private AdminCall(ClusterClient client) {
    this.client = client;
    this.runtime = client.runtime();
    this.requests = new AdminRequests(client);
  }

  /** Runs the steps of a call. They give up by throwing a {@link RefusedException}, which stays one only if it is true. */
  public static <T> T get(ClusterClient client, Function<AdminCall, T> steps) {
    AdminCall call = new AdminCall(client);
    try {
      return steps.apply(call);
    } catch (RefusedException e) {
      throw call.mayHaveChanged ? new OutcomeUnknownException(e.problems()) : e;
    }
  }

  /** Like {@link #get}, without a result. */
  public static void run(ClusterClient client, Consumer<AdminCall> steps) {
    var _ =
        get(
            client,
            call -> {
              steps.accept(call);
              return true;
            });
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
  private void repeatOnCurrent(Function<ClusterView, List<Problem>> attempt) {
    repeat(() -> {
      ClusterView view = observe(false);
      return view.current().isEmpty()
          ? List.of(view.explain(Cause.METADATA_UNAVAILABLE))
          : attempt.apply(view);
    });
  }

  /** Collects the reports of the hosts. Unless {@code isComplete}, they cover only the metadata group. */
  public ClusterView observe(boolean isComplete) {
    return new ReportCollector(client, requests, isComplete).collect();
  }

  /** Lets a host with current metadata execute the request. */
  public void execute(AdminRequest.Builder request) {
    repeatOnCurrent(view ->
        sendToAny(
            view,
            view.current(),
            request
                .setVersion(view.metadata().version())
                .clearResponsiveHosts()
                .addAllResponsiveHosts(view.readyHosts(Metadata.GROUP))));
  }

  /** Like {@link #send}, but tries one endpoint after the other, beginning with those that the client reaches. */
  public List<Problem> sendToAny(
      ClusterView view, Collection<String> endpoints, AdminRequest.Builder request) {
    Set<Problem> all = new LinkedHashSet<>();
    for (String endpoint :
        endpoints.stream().sorted(Comparator.comparing(view.relayed()::contains)).toList()) {
      List<Problem> obstacles = sendTo(view, endpoint, request);
      if (obstacles.isEmpty()) {
        return NO_OBSTACLE;
      }
      all.addAll(obstacles);
    }
    return List.copyOf(all);
  }

  /**
   * Sends a request to a host that has reported. Returns {@code NO_OBSTACLE} if the host has executed it, and otherwise the
   * reasons to repeat it.
   */
  public List<Problem> send(ClusterView view, String host, AdminRequest.Builder request) {
    return sendTo(view, Objects.requireNonNull(view.endpoints().get(host)), request);
  }

  private List<Problem> sendTo(ClusterView view, String endpoint, AdminRequest.Builder request) {
    AdminAnswer answer = requests.send(view, endpoint, request);
    // A rehearsal is only a trial run.
    mayHaveChanged |= answer.mayHaveChanged() && !request.hasRehearseFinalization();
    // A peer of an older release doesn't take the local server for a host. That server decides.
    if (answer.isFinal() && !answer.isDone() && !client.hosts().isPeerOfLocalServer(endpoint)) {
      throw new RefusedException(answer.obstacles());
    }
    return answer.obstacles();
  }

  /** Like {@link #repeat(Duration, Supplier)}, for the client's timeout. */
  public void repeat(Supplier<List<Problem>> attempt) {
    repeat(client.timeout(), attempt);
  }

  /** Repeats an attempt until it returns {@code NO_OBSTACLE} instead of the reasons why it must be repeated. */
  public void repeat(Duration timeout, Supplier<List<Problem>> attempt) {
    repeat(timeout, any -> false, attempt);
  }

  /** Like {@link #repeat(Supplier)}, but the timeout begins anew while only work of these kinds remains. */
  void repeatPatiently(Set<Cause> work, Supplier<List<Problem>> attempt) {
    repeat(client.timeout(), obstacle -> work.contains(obstacle.cause()), attempt);
  }

  private void repeat(
      Duration timeout, Predicate<Problem> isWork, Supplier<List<Problem>> attempt) {
    long start = runtime.nanoTime();
    long loggedAt = start;
    for (var obstacles = attempt.get(); !obstacles.isEmpty(); obstacles = attempt.get()) {
      long now = runtime.nanoTime();
      start = obstacles.stream().allMatch(isWork) ? now : start;
      if (Duration.ofNanos(now - start).compareTo(timeout) >= 0 || !pause()) {
        throw RefusedException.afterWaiting(obstacles);
      } else if (now - loggedAt >= PROGRESS_NANOS) {
        log.info("waiting: {}", Problem.describe(obstacles));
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
