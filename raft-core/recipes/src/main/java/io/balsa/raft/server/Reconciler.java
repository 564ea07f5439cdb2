package io.balsa.raft.server;

import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Repeats a step, each time with a new view of the hosts, until it has nothing left to do. A step decides from the view
 * alone, so another process can continue an interrupted operation. Blocks; not thread-safe.
 */
final class Reconciler {
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final int STALLED_TIMEOUTS = 20;

  /** Ends a step that has to be repeated. The message says what is missing. */
  static final class Pending extends RuntimeException {
    private static final long serialVersionUID = 1;

    Pending(String reason) {
      super(reason, null, false, false);
    }
  }

  private final RaftClient client;

  /** The endpoints that have answered last time. The client may not find a host that has left its last group. */
  private Set<String> known = Set.of();

  private long deadline;
  private List<?> progress = List.of();
  private long progressAt;

  Reconciler(RaftClient client) {
    this.client = client;
  }

  void run(GroupId group, Collection<String> required, Consumer<ClusterView> step) {
    var unused = until(group, required, step);
  }

  /** Returns the view with which the step has succeeded. The {@code required} endpoints must answer. */
  ClusterView until(GroupId group, Collection<String> required, Consumer<ClusterView> step) {
    extendDeadline();
    progress = List.of();
    while (true) {
      try {
        ClusterView view = observe(group, required);
        step.accept(view);
        return view;
      } catch (Pending e) {
        if (client.runtime().nanoTime() >= deadline || !pause()) {
          String subject = group.equals(AdminRequest.ALL) ? "" : group + ": ";
          throw new IllegalStateException(
              subject + e.getMessage() + ". Repeat the call to continue", e);
        }
      }
    }
  }

  /** Waits for a learner while it makes progress. Capturing or restoring a large snapshot shows none for a long time. */
  void onCatchingUp(ReplicaStatus learner) {
    long now = client.runtime().nanoTime();
    List<?> current = List.of(learner.appliedIndex(), learner.snapshotTransfers());
    progressAt = current.equals(progress) ? progressAt : now;
    progress = current;
    if ((now - progressAt) / STALLED_TIMEOUTS < client.timeout().toNanos()) {
      extendDeadline();
    }
  }

  private void extendDeadline() {
    deadline = client.runtime().nanoTime() + client.timeout().toNanos();
  }

  private boolean pause() {
    try {
      return !client.runtime().await(new CompletableFuture<>(), PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private ClusterView observe(GroupId group, Collection<String> required) {
    var request = new AdminRequest(AdminRequest.Kind.STATUS, "", group, EntryId.ZERO, Bytes.EMPTY);
    Map<String, CompletableFuture<Bytes>> answers = new TreeMap<>();
    Stream.of(required, known, client.runtime().join(client.hosts()))
        .flatMap(Collection::stream)
        .distinct()
        .forEach(endpoint -> answers.put(endpoint, ask(endpoint, request)));
    SortedMap<String, HostStatus> hosts = new TreeMap<>();
    for (var answer : answers.entrySet()) {
      String endpoint = answer.getKey();
      try {
        hosts.put(endpoint, AdminCodec.status(endpoint, client.runtime().join(answer.getValue())));
      } catch (CompletionException e) {
        boolean isRefusal = !(e.getCause() instanceof IOException);
        if (isRefusal) { // Waiting helps only if the node is just starting.
          deadline = Math.min(deadline, client.runtime().nanoTime() + 20 * PAUSE.toNanos());
        }
        if (isRefusal || required.contains(endpoint)) {
          throw new Pending(describe(endpoint, e));
        }
      }
    }
    if (hosts.isEmpty()) {
      throw new Pending("no host answers; check the seeds and the certificates");
    }
    known = hosts.keySet();
    return new ClusterView(hosts);
  }

  void send(HostStatus host, AdminRequest.Kind kind, GroupId group, Bytes body) {
    send(host, new AdminRequest(kind, host.id().value(), group, EntryId.ZERO, body));
  }

  void send(HostStatus host, AdminRequest.Kind kind, GroupId group, EntryId membershipMax) {
    send(host, new AdminRequest(kind, host.id().value(), group, membershipMax, Bytes.EMPTY));
  }

  private void send(HostStatus host, AdminRequest request) {
    try {
      client.runtime().join(ask(host.endpoint(), request));
    } catch (CompletionException e) {
      throw new Pending(describe(host.endpoint(), e));
    }
  }

  private CompletableFuture<Bytes> ask(String endpoint, AdminRequest request) {
    return client.administer(endpoint, AdminCodec.encode(request), REQUEST_TIMEOUT);
  }

  private static String describe(String endpoint, CompletionException e) {
    return endpoint + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage();
  }
}
