package io.balsa.raft.session;

import io.balsa.raft.comparison.ComparisonCommand;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Applies a batch of entries. Passes only new commands to the user's state machine. */
final class SessionBatch<R> {
  /*
   * The state machine receives one command per call. With several, it could apply them all before it adds their results, and its
   * context couldn't tell them apart. A durable state machine still writes the whole batch at once; see DurableSessions.
   */
  private final SessionTable table;
  private final StateMachine<R> stateMachine;
  private final ResultCodec<R> codec;
  private final CurrentCommand current;

  private final Consumer<SessionResult<R>> receiver;
  private final Runnable onProgress;

  /** The last entry of this batch that the state machine has received. */
  private EntryId lastPassed = EntryId.ZERO;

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
    entries.forEach(this::apply);
    if (!lastPassed.equals(through)) {
      Collector noOutcome = new Collector(Entry.command(through, Bytes.EMPTY), 0, 0);
      call(() -> stateMachine.applyAll(List.of(), through, noOutcome), () -> "entry " + through);
    }
  }

  private void apply(Entry entry) {
    Optional<SessionCommand> decoded = SessionCommand.decode(entry.payload());
    if (decoded.isEmpty()) {
      if (ComparisonCommand.hasMagic(entry.payload())) {
        current.digest.state.apply(entry);
      }
      receiver.accept(new SessionResult.InvalidCommand<>());
      return;
    }
    apply(entry, decoded.get());
    notifyEnded(entry);
  }

  private void apply(Entry entry, SessionCommand command) {
    switch (command) {
      case SessionCommand.Identified(String caller, SessionCommand inner) ->
          ScopedValue.where(CurrentCommand.CALLER, caller).run(() -> apply(entry, inner));
      case SessionCommand.Numbered numbered -> applyNumbered(entry, numbered);
      case SessionCommand.WithoutSession withoutSession ->
          pass(entry.withPayload(withoutSession.command()), 0, 0);
      case SessionCommand.Open open -> {
        boolean isOpen = table.open(entry.index(), open);
        receiver.accept(
            isOpen
                ? new SessionResult.Opened<>(entry.index(), open.limits())
                : new SessionResult.TooManyPending<>());
      }
      case SessionCommand.Withdraw withdraw -> {
        DuplicateCheck check = table.accept(entry.index(), withdraw.header(), withdraw.number());
        receiver.accept(toResult(check == DuplicateCheck.APPLY ? DuplicateCheck.SKIP : check));
      }
      case SessionCommand.KeepAlive keepAlive ->
          receiver.accept(result(table.keepAlive(entry.index(), keepAlive.header())));
      case SessionCommand.Close close -> receiver.accept(result(table.close(close.header())));
      case SessionCommand.ReportSilence report -> {
        report.sessions().forEach(silent -> table.onSilent(entry.id(), silent));
        receiver.accept(new SessionResult.SessionUpdated<>());
      }
    }
  }

  private SessionResult<R> result(boolean exists) {
    return exists ? new SessionResult.SessionUpdated<>() : new SessionResult.Expired<>();
  }

  private void applyNumbered(Entry entry, SessionCommand.Numbered numbered) {
    DuplicateCheck check = table.accept(entry.index(), numbered.header(), numbered.number());
    if (check == DuplicateCheck.APPLY) {
      pass(entry.withPayload(numbered.command()), numbered.header().session(), numbered.number());
    } else {
      receiver.accept(toResult(check));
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

  /** Tells the state machine which sessions the current entry has ended. */
  private void notifyEnded(Entry entry) {
    for (long session : table.takeEnded()) {
      if (stateMachine instanceof SessionListener listener) {
        current.begin(entry, session);
        call(() -> listener.onSessionEnded(session), () -> "the end of a session");
      }
      current.digest.onSessionEnded(entry, session);
    }
  }

  /** @param session 0 for a command without a session */
  private void pass(Entry command, long session, long number) {
    lastPassed = command.id();
    current.begin(command, session);
    call(
        () ->
            stateMachine.applyAll(
                List.of(command), command.id(), new Collector(command, session, number)),
        () -> "entry " + command.id());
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

  /** Stores the outcome of a command. */
  private final class Collector implements StateMachine.Results<R> {
    private final Entry command;
    private final long session;
    private final long number;

    Collector(Entry command, long session, long number) {
      this.command = command;
      this.session = session;
      this.number = number;
    }

    @Override
    public void add(R result) {
      Bytes encoded = codec.encode(result);
      current.digest.onResult(command, encoded);
      current.end();
      receiver.accept(new SessionResult.Applied<>(result, current.usesSession()));
      if (session != 0) {
        table.applied(session, number, CommandOutcome.result(encoded, current.usesSession()));
      }
    }

    @Override
    public void progress() {
      onProgress.run();
    }

    @Override
    public void refuse(String reason) {
      current.events().clear();
      current.digest.onRefusal(command);
      current.end();
      receiver.accept(new SessionResult.Refused<>(reason));
      if (session != 0) {
        table.applied(session, number, CommandOutcome.refusal(reason));
      }
    }
  }
}
