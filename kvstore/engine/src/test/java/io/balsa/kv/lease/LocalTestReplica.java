package io.balsa.kv.lease;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.Replica;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.LogBatch;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A replica whose proposals commit immediately on a shared log with the real state machine. Tests choose the leader and can delay
 * proposals and barriers.
 */
public final class LocalTestReplica implements Replica {

  /** The log and state machine that the replicas of a test share. */
  public static final class Log {
    final KvStateMachine state;
    final List<KvCommand> commands = Collections.synchronizedList(new ArrayList<>());
    private final AtomicLong index = new AtomicLong();

    /** The term of new entries. */
    volatile long term = 1;

    public Log(KvStateMachine state) {
      this.state = state;
    }

    /** While closed, commands are committed, but not applied. */
    private final Gate applying = new Gate();

    private final List<Entry> unapplied = new ArrayList<>();
    private volatile CompletableFuture<?> lastOutcome = CompletableFuture.completedFuture(null);

    void holdApply(boolean hold) {
      applying.close(hold);
    }

    synchronized CompletableFuture<Outcome<KvResult>> append(Bytes command) {
      commands.add(CommandCodec.decode(command));
      EntryId id = new EntryId(term, index.incrementAndGet());
      unapplied.add(Entry.command(id, command));
      CompletableFuture<Outcome<KvResult>> outcome = new CompletableFuture<>();
      lastOutcome = outcome;
      applying.run(() -> {
        unapplied.remove(0);
        outcome.complete(new Outcome.Committed<>(id, state.apply(id, command)));
      });
      return outcome;
    }

    synchronized LogBatch unappliedFrom(long fromIndex) {
      return new LogBatch(unapplied.stream().filter(entry -> entry.index() >= fromIndex).toList());
    }
  }

  public static final MemberId SELF = new MemberId(1);
  private static final NodeId OTHER = new MemberId(2).toNodeId();

  private final Log log;
  private volatile boolean isLeader;
  private final AtomicBoolean isOverloadedOnce = new AtomicBoolean();
  private final AtomicReference<CompletableFuture<Runnable>> nextLost = new AtomicReference<>();
  private final Gate barriers = new Gate();
  private final Gate proposals = new Gate();

  /** Runs tasks immediately, or delays them while closed. Thread-safe. */
  private static final class Gate {
    private final List<Runnable> delayed = new ArrayList<>();
    private boolean closed;

    void close(boolean close) {
      List<Runnable> released;
      synchronized (this) {
        closed = close;
        released = close ? List.of() : List.copyOf(delayed);
        delayed.removeAll(released);
      }
      released.forEach(Runnable::run);
    }

    synchronized int delayed() {
      return delayed.size();
    }

    void run(Runnable task) {
      synchronized (this) {
        if (closed) {
          delayed.add(task);
          return;
        }
      }
      task.run();
    }
  }

  public LocalTestReplica(Log log) {
    this.log = log;
  }

  public void setLeader(boolean isLeader) {
    this.isLeader = isLeader;
  }

  public void holdBarriers(boolean hold) {
    barriers.close(hold);
  }

  public int heldBarriers() {
    return barriers.delayed();
  }

  public int heldProposals() {
    return proposals.delayed();
  }

  public void rejectNextProposal() {
    isOverloadedOnce.set(true);
  }

  /** Gives the next proposal an unknown outcome. The result is a task that commits the proposal nevertheless. */
  public CompletableFuture<Runnable> loseNextProposal() {
    CompletableFuture<Runnable> lost = new CompletableFuture<>();
    nextLost.set(lost);
    return lost;
  }

  public void holdProposals(boolean hold) {
    proposals.close(hold);
  }

  @Override
  public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
    if (isOverloadedOnce.getAndSet(false)) {
      return CompletableFuture.completedFuture(
          new Outcome.Rejected<>(RejectReason.OVERLOADED, leader()));
    }
    CompletableFuture<Runnable> lost = nextLost.getAndSet(null);
    if (lost != null) {
      lost.complete(() -> {
        var _ = log.append(command);
      });
      return CompletableFuture.completedFuture(new Outcome.Unknown<>());
    }
    CompletableFuture<Outcome<KvResult>> outcome = new CompletableFuture<>();
    proposals.run(() -> {
      var _ = log.append(command).thenAccept(outcome::complete);
    });
    return outcome;
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    CompletableFuture<Long> passed = new CompletableFuture<>();
    barriers.run(() -> {
      var _ = log.lastOutcome.thenRun(() -> passed.complete(log.index.get()));
    });
    return passed;
  }

  @Override
  public CompletableFuture<Long> readIndex(Executor executor) {
    CompletableFuture<Long> passed = new CompletableFuture<>();
    barriers.run(() -> passed.complete(log.index.get()));
    return passed;
  }

  @Override
  public CompletableFuture<LogBatch> readCommittedLog(long fromIndex) {
    return CompletableFuture.completedFuture(log.unappliedFrom(fromIndex));
  }

  @Override
  public CompletableFuture<Void> transferLeadership(NodeId target) {
    throw new UnsupportedOperationException("not supported by this test replica");
  }

  @Override
  public long term() {
    return log.term;
  }

  @Override
  public Optional<NodeId> leader() {
    return Optional.of(isLeader ? SELF.toNodeId() : OTHER);
  }

  @Override
  public NodeStatus status() {
    long last = log.index.get();
    Role role = isLeader ? Role.LEADER : Role.FOLLOWER;
    return new NodeStatus(
        SELF.toNodeId(),
        GroupId.DEFAULT,
        role,
        Participation.MEMBER,
        log.term,
        leader(),
        1,
        0,
        last,
        log.term,
        last,
        last,
        log.state.lastApplied().index(),
        0,
        0,
        Membership.NONE,
        EntryId.ZERO,
        Membership.NONE,
        new TreeMap<>(),
        new TreeSet<>(),
        List.of(),
        Optional.empty(),
        EntryId.ZERO,
        false);
  }
}
