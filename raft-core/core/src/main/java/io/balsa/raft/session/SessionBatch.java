package io.balsa.raft.session;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Applies a batch of entries. Passes only new commands to the user's state machine. */
final class SessionBatch<R> {
  /*
   * Replicas can split the log into different batches, but the session table must not depend on the split. Commands of
   * different sessions are collected and applied together, which is safe because the results of one session don't
   * affect the table's decisions on another session. If an entry belongs to a session that already has a collected
   * command, all collected commands are applied first.
   */
  private final SessionTable table;
  private final StateMachine<R> stateMachine;
  private final ResultCodec<R> codec;
  private final CurrentCommand current;

  private final List<Collected> collected = new ArrayList<>();
  private final Set<Long> collectedSessions = new HashSet<>();

  private final Consumer<SessionResult<R>> receiver;
  private final Runnable onProgress;

  /** The results that wait for those of earlier entries, by the position of the entry in the batch. */
  private final Map<Integer, SessionResult<R>> results = new HashMap<>();

  /** The number of results that the receiver has. */
  private int delivered;

  /** A command for the state machine. {@code session} is 0 for a command without a session. */
  private record Collected(int position, Entry entry, long session, long number, long logTime) {}

  /** @param receiver receives each result as soon as possible, in the order of the entries, so that the node sees progress */
  SessionBatch(
      SessionTable table,
      StateMachine<R> stateMachine,
      ResultCodec<R> codec,
      CurrentCommand current,
      Consumer<SessionResult<R>> receiver,
      Runnable onProgress) {
    this.table = table;
    this.stateMachine = stateMachine;
    this.codec = codec;
    this.current = current;
    this.receiver = receiver;
    this.onProgress = onProgress;
  }

  void apply(List<Entry> entries, EntryId through) {
    for (int position = 0; position < entries.size(); position++) {
      apply(position, entries.get(position));
    }
    flush(through);
  }

  private void deliver(int position, SessionResult<R> result) {
    if (position != delivered) {
      results.put(position, result);
      return;
    }
    SessionResult<R> next = result;
    while (next != null) {
      delivered++;
      receiver.accept(next);
      next = results.remove(delivered);
    }
  }

  private void apply(int position, Entry entry) {
    Optional<SessionCommand> decoded = SessionCommand.decode(entry.payload());
    if (decoded.isEmpty()) {
      deliver(position, new SessionResult.InvalidCommand<>(table.logTime()));
      return;
    }
    SessionCommand command = decoded.get();
    if (command instanceof SessionCommand.Numbered numbered) {
      applyNumbered(position, entry, numbered);
    } else if (command instanceof SessionCommand.WithoutSession withoutSession) {
      collect(position, entry, withoutSession);
    } else if (command instanceof SessionCommand.Open open) {
      boolean isOpen = table.open(entry.index(), open);
      notifyEnded(entry);
      deliver(
          position,
          isOpen
              ? new SessionResult.SessionUpdated<>(table.logTime(), entry.index())
              : new SessionResult.TooManyPending<>(table.logTime()));
    } else if (command instanceof SessionCommand.KeepAlive keepAlive) {
      long session = flushIfCollected(keepAlive.header().session());
      deliver(position, result(table.keepAlive(keepAlive.header()), session));
      notifyEnded(entry);
    } else if (command instanceof SessionCommand.Close close) {
      long session = flushIfCollected(close.header().session());
      deliver(position, result(table.close(close.header()), session));
      notifyEnded(entry);
    }
  }

  private SessionResult<R> result(boolean exists, long session) {
    return exists
        ? new SessionResult.SessionUpdated<>(table.logTime(), session)
        : new SessionResult.Expired<>(table.logTime());
  }

  private void collect(int position, Entry entry, SessionCommand.WithoutSession withoutSession) {
    Entry command = entry.withPayload(withoutSession.command());
    collected.add(new Collected(position, command, 0, 0, table.logTime()));
  }

  private void applyNumbered(int position, Entry entry, SessionCommand.Numbered numbered) {
    long session = flushIfCollected(numbered.header().session());
    DuplicateCheck check = table.check(numbered.header(), numbered.number());
    notifyEnded(entry);
    if (check == DuplicateCheck.APPLY) {
      Entry command = entry.withPayload(numbered.command());
      collected.add(new Collected(position, command, session, numbered.number(), table.logTime()));
      collectedSessions.add(session);
    } else {
      deliver(position, toResult(check));
    }
  }

  private SessionResult<R> toResult(DuplicateCheck check) {
    long logTime = table.logTime();
    if (check instanceof DuplicateCheck.Applied applied) {
      CommandOutcome outcome = applied.outcome();
      return outcome.isRefusal()
          ? new SessionResult.Refused<>(logTime, outcome.content().toUtf8())
          : new SessionResult.Applied<>(logTime, codec.decode(outcome.content()));
    }
    return switch ((DuplicateCheck.Decision) check) {
      case ACKNOWLEDGED -> new SessionResult.AlreadyAcknowledged<>(logTime);
      case RESULT_EVICTED -> new SessionResult.ResultEvicted<>(logTime);
      case TOO_MANY -> new SessionResult.TooManyPending<>(logTime);
      case EXPIRED -> new SessionResult.Expired<>(logTime);
      case APPLY -> throw new IllegalStateException("the command must be applied first");
    };
  }

  /** Applies all collected commands if one of them belongs to the session. Returns the session id. */
  private long flushIfCollected(long session) {
    if (collectedSessions.contains(session)) {
      flushAll();
    }
    return session;
  }

  /** Tells the state machine which sessions the current entry has ended, after all earlier commands. */
  private void notifyEnded(Entry entry) {
    List<Long> ended = table.takeEnded();
    if (!ended.isEmpty() && stateMachine instanceof SessionListener listener) {
      flushAll();
      for (long session : ended) {
        current.begin(entry, session);
        call(() -> listener.onSessionEnded(session), () -> "the end of a session");
      }
    }
  }

  private void flushAll() {
    if (!collected.isEmpty()) {
      flush(collected.get(collected.size() - 1).entry().id());
    }
  }

  private void flush(EntryId through) {
    List<Entry> entries = new ArrayList<>(collected.size());
    for (Collected command : collected) {
      entries.add(command.entry());
    }
    Collector outcomes = new Collector();
    outcomes.beginNext();
    call(
        () -> stateMachine.applyAll(entries, through, outcomes),
        () -> "entry " + outcomes.nextEntry(through));
    collected.clear();
    collectedSessions.clear();
  }

  private void call(Runnable userCode, Supplier<String> place) {
    try {
      userCode.run();
    } catch (InvalidConfigException e) {
      throw e; // its message is complete
    } catch (RuntimeException e) {
      String description = stateMachine.getClass().getName() + " failed at " + place.get();
      // Never a StorageException.Retryable: the node would repeat the whole batch, but the session
      // table has changed.
      throw e instanceof StorageException
          ? new StorageException(description + ": " + e.getMessage(), e)
          : new IllegalStateException(description, e);
    } finally {
      current.end();
    }
  }

  /** Stores the outcomes of the collected commands. */
  private final class Collector implements StateMachine.Results<R> {
    private int count;

    /** Returns the first entry without an outcome, or {@code through} if there is none. */
    EntryId nextEntry(EntryId through) {
      return count < collected.size() ? collected.get(count).entry().id() : through;
    }

    /** Points the context at the first command without an outcome. */
    void beginNext() {
      if (count < collected.size()) {
        current.begin(collected.get(count).entry(), collected.get(count).session());
      } else {
        current.end();
      }
    }

    @Override
    public void add(R result) {
      Collected command = collected.get(count++);
      beginNext();
      deliver(command.position(), new SessionResult.Applied<>(command.logTime(), result));
      if (command.session() != 0) {
        store(command, CommandOutcome.result(codec.encode(result)));
      }
    }

    @Override
    public void progress() {
      onProgress.run();
    }

    @Override
    public void refuse(String reason) {
      Collected command = collected.get(count++);
      current.events().clear();
      beginNext();
      deliver(command.position(), new SessionResult.Refused<>(command.logTime(), reason));
      if (command.session() != 0) {
        store(command, CommandOutcome.refusal(reason));
      }
    }

    private void store(Collected command, CommandOutcome outcome) {
      table.applied(command.session(), command.number(), outcome);
    }
  }
}
