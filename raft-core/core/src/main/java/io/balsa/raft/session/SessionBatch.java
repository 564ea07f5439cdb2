package io.balsa.raft.session;

import io.balsa.raft.comparison.ComparisonCommand;
import io.balsa.raft.model.Bytes;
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
   * Replicas can split the log into different batches, but the session table must not depend on the split. Commands are
   * collected and applied together, so the table receives their results late. Before an entry reads or discards the results of a
   * session that has a collected command, all collected commands are applied.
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
  private record Collected(int position, Entry entry, long session, long number) {}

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
      if (ComparisonCommand.hasMagic(entry.payload())) {
        flushAll();
        current.digest.state.apply(entry);
      }
      deliver(position, new SessionResult.InvalidCommand<>());
      return;
    }
    SessionCommand command = decoded.get();
    if (command instanceof SessionCommand.Numbered numbered) {
      applyNumbered(position, entry, numbered);
    } else if (command instanceof SessionCommand.WithoutSession withoutSession) {
      collect(position, entry, withoutSession);
    } else if (command instanceof SessionCommand.Open open) {
      boolean isOpen = table.open(entry.index(), open);
      deliver(
          position,
          isOpen
              ? new SessionResult.Opened<>(entry.index(), open.limits())
              : new SessionResult.TooManyPending<>());
    } else if (command instanceof SessionCommand.Withdraw withdraw) {
      DuplicateCheck check = accept(entry, withdraw.header(), withdraw.number());
      deliver(position, toResult(check == DuplicateCheck.APPLY ? DuplicateCheck.SKIP : check));
    } else if (command instanceof SessionCommand.KeepAlive keepAlive) {
      flushIfCollected(keepAlive.header().session());
      deliver(position, result(table.keepAlive(entry.index(), keepAlive.header())));
    } else if (command instanceof SessionCommand.Close close) {
      deliver(position, result(table.close(close.header())));
    } else if (command instanceof SessionCommand.ReportSilence report) {
      report.sessions().forEach(silent -> table.onSilent(entry.id(), silent));
      deliver(position, new SessionResult.SessionUpdated<>());
    }
    notifyEnded(entry);
  }

  private SessionResult<R> result(boolean exists) {
    return exists ? new SessionResult.SessionUpdated<>() : new SessionResult.Expired<>();
  }

  private DuplicateCheck accept(Entry entry, SessionCommand.Header header, long number) {
    if (table.dependsOnResults(header, number)) {
      flushIfCollected(header.session());
    }
    return table.accept(entry.index(), header, number);
  }

  private void collect(int position, Entry entry, SessionCommand.WithoutSession withoutSession) {
    Entry command = entry.withPayload(withoutSession.command());
    collected.add(new Collected(position, command, 0, 0));
  }

  private void applyNumbered(int position, Entry entry, SessionCommand.Numbered numbered) {
    long session = numbered.header().session();
    DuplicateCheck check = accept(entry, numbered.header(), numbered.number());
    if (check == DuplicateCheck.APPLY) {
      Entry command = entry.withPayload(numbered.command());
      collected.add(new Collected(position, command, session, numbered.number()));
      collectedSessions.add(session);
    } else {
      deliver(position, toResult(check));
    }
  }

  private SessionResult<R> toResult(DuplicateCheck check) {
    if (check instanceof DuplicateCheck.Applied applied) {
      CommandOutcome outcome = applied.outcome();
      return switch (outcome.kind()) {
        case RESULT ->
            new SessionResult.Applied<>(codec.decode(outcome.content()), outcome.usesSession());
        case REFUSAL -> new SessionResult.Refused<>(outcome.content().toUtf8());
        case EVICTED -> new SessionResult.ResultEvicted<>(outcome.usesSession());
      };
    }
    return switch ((DuplicateCheck.Decision) check) {
      case SKIP -> new SessionResult.Skipped<>();
      case OUT_OF_ORDER -> new SessionResult.OutOfOrder<>();
      case TOO_MANY -> new SessionResult.TooManyPending<>();
      case EXPIRED -> new SessionResult.Expired<>();
      case APPLY -> throw new IllegalStateException("the command must be applied first");
    };
  }

  /** Applies all collected commands if one of them belongs to the session. */
  private void flushIfCollected(long session) {
    if (collectedSessions.contains(session)) {
      flushAll();
    }
  }

  /** Tells the state machine which sessions the current entry has ended, after all earlier commands. */
  private void notifyEnded(Entry entry) {
    List<Long> ended = table.takeEnded();
    if (!ended.isEmpty() && stateMachine instanceof SessionListener listener) {
      flushAll();
      for (long session : ended) {
        current.begin(entry, session);
        call(() -> listener.onSessionEnded(session), () -> "the end of a session");
        current.digest.onSessionEnded(entry, session);
      }
    } else {
      ended.forEach(session -> current.digest.onSessionEnded(entry, session));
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
      String description = stateMachine.describeClass() + " failed at " + place.get();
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
      boolean usesSession = current.usesSession();
      Bytes encoded = codec.encode(result);
      current.digest.onResult(command.entry(), encoded);
      beginNext();
      deliver(command.position(), new SessionResult.Applied<>(result, usesSession));
      if (command.session() != 0) {
        store(command, CommandOutcome.result(encoded, usesSession));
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
      current.digest.onRefusal(command.entry());
      beginNext();
      deliver(command.position(), new SessionResult.Refused<>(reason));
      if (command.session() != 0) {
        store(command, CommandOutcome.refusal(reason));
      }
    }

    private void store(Collected command, CommandOutcome outcome) {
      table.applied(command.session(), command.number(), outcome);
    }
  }
}
