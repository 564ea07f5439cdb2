package io.balsa.kv.call;

import io.balsa.raft.NodeStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Whether this member is fit to serve clients, and if not, why. Calls, connections, probes and the status all follow this
 * one state (decision 82). Thread-safe; doesn't block.
 */
public final class Fitness {
  /**
   * The next step for a member that finds no majority. It advises no restore: the silent members may serve, or have the latest
   * writes.
   */
  public static final String WITHOUT_MAJORITY =
      "Run 'balsactl doctor' with the endpoints of all members. Only if none of them serves, see docs/store/restore.md";

  private static final String AFTER_DISPLACEMENT =
      ". Stop the members that report this, and keep all data directories. Mount any missing volume. After a restore, run its 'balsactl restore --join' on these members. Otherwise, follow 'An empty cluster has stopped' in docs/store/replace-member.md";

  /** The states of a member. It never returns to {@link #STARTING}. */
  public enum State {
    /** Hasn't caught up yet. Its data can be older than what clients have seen, and can lack the users and roles. */
    STARTING,
    /**
     * The member serves clients. A member with a problem also stays in this state while it knows no member that would serve them
     * better.
     */
    FIT,
    /** The member's disk is full, so it can't store the entries that the other members commit. */
    DISK_FULL,
    /** The member has no leader, although other members have one, or because its history contradicts theirs. */
    CUT_OFF,
    /** Is so far behind the others that its calls time out. */
    BEHIND,
    /** The member's cluster has begun empty in the place of an older one. It serves no data, and never leaves this state. */
    DISPLACED;

    /** Whether the member sends its clients away, because another member is known to serve them better. */
    public boolean isUnfit() {
      return this != STARTING && this != FIT;
    }
  }

  private final Supplier<Optional<String>> raftProblem;
  private final Supplier<NodeStatus> status;

  /** Guarded by this. */
  private final List<Consumer<State>> listeners = new ArrayList<>();

  private volatile State state = State.STARTING;
  private volatile String olderCluster = "";

  /** @param raftProblem see {@link io.balsa.raft.RaftNode#problem} */
  public Fitness(Supplier<Optional<String>> raftProblem, Supplier<NodeStatus> status) {
    this.raftProblem = raftProblem;
    this.status = status;
  }

  public State state() {
    return state;
  }

  /** Changes the state, and calls the listeners. */
  public synchronized void set(State next) {
    if (state != next && state != State.DISPLACED) {
      state = next;
      listeners.forEach(listener -> listener.accept(next));
    }
  }

  /** Stops serving for good. */
  public synchronized void displace(String evidence) {
    olderCluster = evidence;
    set(State.DISPLACED);
  }

  /** Calls the listener with the current state, and after each change. The listener must not block. */
  public synchronized void addListener(Consumer<State> listener) {
    listeners.add(listener);
    listener.accept(state);
  }

  /** Tells an operator why the member serves no clients; empty if it is fit. */
  public Optional<String> problem() {
    State now = state;
    return now == State.FIT
        ? Optional.empty()
        : Optional.of("this member isn't ready: " + reason(now));
  }

  /** Like {@link #problem}, but leaves the advice to the health report, which knows whether a majority works. */
  public Optional<String> symptom() {
    State now = state;
    return now == State.FIT ? Optional.empty() : Optional.of(describe(now, ""));
  }

  /** Explains a state other than FIT. */
  String reason(State cause) {
    return describe(cause, ". " + WITHOUT_MAJORITY)
        + (cause == State.DISPLACED ? AFTER_DISPLACEMENT : "");
  }

  private String describe(State cause, String adviceWithoutLeader) {
    if (cause == State.DISPLACED) {
      return "its cluster began empty in the place of an older one, and has stopped serving: "
          + olderCluster;
    }
    NodeStatus node = status.get();
    boolean hasLeader = node.leader().isPresent();
    Optional<String> problem = hasLeader ? Optional.empty() : raftProblem.get();
    String what =
        switch (cause) {
          case STARTING ->
              hasLeader
                  ? "it is catching up with the leader"
                  : "it waits for a leader, which needs a majority of the members";
          case DISK_FULL -> "its disk is full";
          case CUT_OFF -> "it can't reach the leader that other members follow";
          case BEHIND -> "it has fallen behind the other members";
          case FIT, DISPLACED -> throw new IllegalArgumentException(cause.name());
        };
    return "%s (term %d, applied index %d, last index %d%s)%s"
        .formatted(
            problem.orElse(what),
            node.term(),
            node.appliedIndex(),
            node.lastIndex(),
            node.stall().map(stall -> "; " + stall).orElse(""),
            problem.isPresent() || (cause == State.STARTING && !hasLeader)
                ? adviceWithoutLeader
                : "");
  }
}
