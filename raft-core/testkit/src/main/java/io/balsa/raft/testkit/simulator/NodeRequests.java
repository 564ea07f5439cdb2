package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** The calls of clients to one process. Each gets exactly one outcome, which is unknown if the process ends first. */
final class NodeRequests {

  /** Receives the outcome of a read. */
  interface Reader {
    /** Called within the query, so it may read the state machine. */
    void onServed(long appliedIndex);

    void onFailed();
  }

  private enum Kind {
    PROPOSAL,
    READ,
    CHANGE
  }

  private record Call(Kind kind, Runnable onFailure) {}

  private final Incarnation life;
  private final SimNode<?> node;
  private final Map<Long, Call> open = new LinkedHashMap<>();
  private long calls;

  NodeRequests(Incarnation life) {
    this.life = life;
    this.node = life.node();
  }

  /** A command that the state machine refuses is reported as committed, with the result {@link EntryResult.Refused}. */
  void propose(Bytes command, Consumer<Outcome<Object>> client) {
    call(
        new Call(Kind.PROPOSAL, () -> client.accept(new Outcome.Unknown<>())),
        id ->
            node.raftNode()
                .propose(command)
                .thenAccept(
                    outcome -> complete(id, () -> client.accept(withEntry(command, outcome)))));
  }

  private Outcome<Object> withEntry(Bytes command, Outcome<Object> outcome) {
    if (!(outcome instanceof Outcome.Refused<Object> refused)) {
      return outcome;
    }
    life.simulation().reached(Coverage.COMMAND_REFUSED);
    for (long index = node.appliedIndex(); index > 0; index--) {
      Entry entry = life.simulation().invariants().committed().entry(index);
      if (entry.payload().equals(command)) {
        return new Outcome.Committed<>(entry.id(), new EntryResult.Refused(refused.reason()));
      }
    }
    // Reports a command that was refused before it reached the log as rejected, so that the run
    // checks that it never appears there.
    return new Outcome.Rejected<>(RejectReason.NO_LEADER, Optional.empty());
  }

  void change(MembershipChange change) {
    PossibleMemberships memberships = life.simulation().memberships();
    memberships.onRequested(change);
    Runnable onUnknown = () -> memberships.onAbandoned(change, node.status().term());
    call(
        new Call(Kind.CHANGE, onUnknown),
        id ->
            node.raftNode()
                .changeMembership(change)
                .thenAccept(outcome ->
                    complete(
                        id,
                        () -> {
                          onUnknown.run();
                          if (outcome instanceof Outcome.Rejected) {
                            life.simulation().reached(Coverage.CHANGE_REJECTED);
                          }
                        })));
  }

  /** @param byLease whether the leader may use its lease */
  void read(Reader reader, boolean byLease) {
    ReadMode mode = byLease ? ReadMode.LEASE : ReadMode.LINEARIZABLE;
    call(
        new Call(Kind.READ, reader::onFailed),
        id ->
            node.raftNode()
                .query(
                    mode,
                    () -> {
                      complete(id, () -> reader.onServed(node.appliedIndex()));
                      return true;
                    }));
  }

  private void call(Call call, LongFunction<CompletableFuture<?>> start) {
    if (!node.isRunning() || node.isWitness()) {
      call.onFailure().run();
      return;
    }
    long id = calls++;
    open.put(id, call);
    var _ =
        start
            .apply(id)
            .whenComplete((result, failure) -> complete(id, () -> onFailure(call, failure)));
  }

  private void onFailure(Call call, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    boolean isDocumented =
        cause instanceof NodeStoppedException
            || (call.kind() == Kind.READ && cause instanceof ReadFailedException);
    if (!isDocumented) {
      throw new PropertyViolation(
          "DocumentedFailure",
          "a " + call.kind() + " at " + node.id() + " has failed with " + cause);
    }
    call.onFailure().run();
  }

  private void complete(long id, Runnable outcome) {
    if (life.process().isAlive() && open.remove(id) != null) {
      life.observe(outcome);
    }
  }

  /** Ends all calls after a crash, as if the clients had lost their connections. */
  void abandon() {
    open.values().forEach(call -> call.onFailure().run());
    open.clear();
  }

  void checkAllCompleted() {
    if (!open.isEmpty()) {
      throw new PropertyViolation(
          "CallsComplete",
          node.id()
              + " was closed, but has left calls open: "
              + open.values().stream().map(Call::kind).toList());
    }
  }

  /**
   * Returns whether a call is open that a node which has caught up must complete without a timeout. Forwarded membership
   * changes can be lost, and a deposed leader may have accepted proposals beyond the end of the log.
   */
  boolean hasDueCalls() {
    boolean areProposalsDue = node.core().acceptedThrough() <= node.appliedIndex();
    return open.values().stream()
        .anyMatch(
            call -> call.kind() == Kind.READ || (call.kind() == Kind.PROPOSAL && areProposalsDue));
  }
}
