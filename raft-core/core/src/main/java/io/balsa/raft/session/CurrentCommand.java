package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.spi.CommandContext;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The command that the wrapped state machine is applying, and the events of its batch. Confined to the apply thread. */
final class CurrentCommand implements CommandContext {
  /** The caller of the command or query that this thread runs, if it is known. */
  static final ScopedValue<String> CALLER = ScopedValue.newInstance();

  final ResultDigest digest;
  private final BooleanSupplier usesCallers;
  private @Nullable EventSink sink;
  private @Nullable Entry entry;
  private long session;
  private boolean usesSession;
  private int version;
  private EntryId applied = EntryId.ZERO;

  /**
   * The thread that applies the current command. Calls from other threads are refused, because their effects would differ between
   * the replicas.
   */
  private @Nullable Thread thread;

  /** The events that the sink hasn't received. They wait here while the disk is too full for their batch. */
  private final List<Published> events = new ArrayList<>();

  /** The position of the current command's first event in {@link #events}. */
  private int firstEvent;

  CurrentCommand(ResultDigest digest, BooleanSupplier usesCallers) {
    this.digest = digest;
    this.usesCallers = usesCallers;
  }

  void publishTo(EventSink value) {
    sink = value;
  }

  void setVersion(int finalized) {
    version = finalized;
    if (sink != null) {
      sink.onVersion(finalized);
    }
  }

  /** Makes this entry the current one, before the state machine applies a session's command or handles the session's end. */
  void begin(Entry next, long itsSession) {
    entry = next;
    session = itsSession;
    usesSession = false;
    thread = Thread.currentThread();
    firstEvent = events.size();
  }

  /** Returns a view of the events since {@link #begin}. Clearing it withdraws them. */
  List<Published> events() {
    return events.subList(firstEvent, events.size());
  }

  /** Returns whether the command has called {@link #session}. The session may then own a part of the state, such as a lock. */
  boolean usesSession() {
    return usesSession;
  }

  void end() {
    entry = null;
    thread = null;
  }

  /** Passes the batch's published events to the {@link EventSink}. Call it only when queries see the effects of the batch. */
  void onApplied(EntryId through) {
    applied = through;
    if (sink != null) {
      sink.onApplied(through, List.copyOf(events));
    }
    events.clear();
  }

  void onLoaded(EntryId through) {
    applied = through;
    if (sink != null) {
      sink.onLoaded(through);
    }
  }

  /**
   * Returns snapshot metadata for the current state, before the snapshot {@code next} replaces it. Takes the members from {@code
   * next}.
   */
  SnapshotMeta metaBefore(SnapshotMeta next) {
    Membership members =
        next.membership().membership().withVersions(Membership.Versions.of(version));
    return new SnapshotMeta(applied, new MembershipEntry(applied, members));
  }

  @Override
  public Instant time() {
    return Instant.ofEpochMilli(requireCommand().timeMillis());
  }

  @Override
  public int version() {
    var _ = requireCommand();
    return version;
  }

  @Override
  public long session() {
    var _ = requireCommand();
    usesSession = session != 0;
    return session;
  }

  @Override
  public Optional<String> caller() {
    if (!usesCallers.getAsBoolean()) {
      throw new IllegalStateException(
          "the log has no callers: override StateMachine.callersSince, or annotate the object's class with @UsesCaller");
    }
    return CALLER.isBound() ? Optional.of(CALLER.get()) : Optional.empty();
  }

  @Override
  public void publish(Bytes key, Bytes value) {
    events.add(
        new Published(
            requireCommand().index(), Objects.requireNonNull(key), Objects.requireNonNull(value)));
    digest.onEvent(key, value);
  }

  private Entry requireCommand() {
    Entry current = entry;
    if (current == null || thread != Thread.currentThread()) {
      throw new IllegalStateException(
          "the context is only available within a command or onSessionEnded, on its thread");
    }
    return current;
  }
}
