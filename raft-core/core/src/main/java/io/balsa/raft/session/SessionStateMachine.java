package io.balsa.raft.session;

import io.balsa.raft.RaftNode;
import io.balsa.raft.comparison.ComparisonState;
import io.balsa.raft.expiry.LeaseTimer;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a state machine so that each command of a session takes effect in order and only once, even if the log contains it
 * repeatedly (thesis §6.3). All members must use this class from the first entry on.
 *
 * <pre>{@code
 * SessionStateMachine<Long> machine = new SessionStateMachine<>(new Counter(), ResultCodec.LONG);
 * RaftNode<SessionResult<Long>> node =
 *     RaftNode.builder(self, machine)
 *         .initialVoters(voters).transport(transport).logStore(log).snapshotStore(snapshots).start();
 *
 * RaftSession<Long> session = RaftSession.open(node).join();
 * long value = session.propose(Bytes.ofLong(5)).join();   // retried automatically; adds 5 once
 * session.close().join();
 * }</pre>
 *
 * <p>Calls the wrapped state machine on the apply thread. Snapshots contain the session table and the digest of the results, followed by the wrapped
 * state.
 *
 * <p>Wrap a {@link DurableStateMachine} with {@link #of}. It stores the session table together with its state, and the replica
 * waits if the disk is too full for this write. A {@link io.balsa.raft.model.StorageException.Retryable} from a command
 * itself stops the replica.
 *
 * @param <R> the result of a command
 */
public sealed class SessionStateMachine<R> implements StateMachine<SessionResult<R>>, RaftNode.Aware
    permits DurableSessions {
  private final StateMachine<R> stateMachine;
  private final ResultCodec<R> codec;
  private final LeaseTimer<Long> expiry = SessionTable.newTimer();
  private boolean sharesNode = true;
  SessionTable table = new SessionTable();
  final CurrentCommand current;

  /** Throws {@link InvalidConfigException} if the state machine is a {@link DurableStateMachine}; see {@link #of}. */
  public SessionStateMachine(StateMachine<R> stateMachine, ResultCodec<R> codec) {
    if (stateMachine instanceof DurableStateMachine && !(this instanceof DurableSessions)) {
      throw new InvalidConfigException(
          "a DurableStateMachine must store its sessions, or a retry after a crash could be"
              + " applied twice: extend RocksStateMachine or implement sessionRows, and wrap it"
              + " with SessionStateMachine.of");
    }
    this.stateMachine = stateMachine;
    this.codec = codec;
    this.current =
        new CurrentCommand(
            new ResultDigest(stateMachine), () -> stateMachine.callersSince().isPresent());
    table.expireWith(expiry);
    stateMachine.attach(current);
  }

  /**
   * Wraps any state machine. If it is a {@link DurableStateMachine}, so is the result.
   *
   * @throws InvalidConfigException if it is durable, but has no {@link DurableStateMachine#sessionRows}
   */
  public static <R> SessionStateMachine<R> of(StateMachine<R> stateMachine, ResultCodec<R> codec) {
    return stateMachine instanceof DurableStateMachine<R> durable
            && durable.sessionRows().isPresent()
        ? new DurableSessions<>(durable, codec, durable.sessionRows().get())
        : new SessionStateMachine<>(stateMachine, codec);
  }

  /** Encodes a command without a session, which takes effect each time it is committed. */
  public static Bytes withoutSession(Bytes command) {
    return new SessionCommand.WithoutSession(command).encode();
  }

  /**
   * Encodes a command that closes a session, for example because its process has ended and won't return. Without this
   * command, the session expires after its TTL. Only for members: a {@link SessionGateway} refuses the command.
   *
   * @param session the {@link RaftSession#id} of the session
   */
  public static Bytes closing(long session) {
    return new SessionCommand.Close(new SessionCommand.Header(session, 0, 0)).encode();
  }

  /** Sets the receiver of the events, which are otherwise discarded. Call it before the node starts. */
  public void publishTo(EventSink sink) {
    current.publishTo(sink);
  }

  /** Leaves it to the caller to give the wrapped state machine a node, such as a guarded one. Call it before the node is created. */
  @Internal
  public void withholdNode() {
    sharesNode = false;
  }

  /** Returns the digests by which a {@code RaftServer} compares its replicas. */
  @Internal
  @SuppressWarnings("exports")
  public ComparisonState comparisonState() {
    return current.digest.state;
  }

  /** Returns the wrapped state machine, for queries. */
  public StateMachine<R> inner() {
    return stateMachine;
  }

  /** Returns the number of open sessions. Call this method only in a query, because it must run on the apply thread. */
  public int sessions() {
    return table.size();
  }

  final void replaceTable(SessionTable loaded) {
    table = loaded;
    table.expireWith(expiry);
  }

  /** Starts the timer with which the node, while it leads, expires the sessions whose clients have gone silent. */
  @Override
  public void onNodeCreated(RaftNode<?> node) {
    expiry.suspendWhile(comparisonState()::isQuarantined);
    expiry.start(node);
    if (sharesNode && stateMachine instanceof RaftNode.Aware aware) {
      aware.onNodeCreated(node);
    }
  }

  /** Lets the wrapped state machine validate the user's command within a session entry, if there is one. */
  @Override
  public void validate(Bytes command) {
    userCommand(SessionCommand.decode(command).orElse(null)).ifPresent(stateMachine::validate);
  }

  @Override
  public int version() {
    return stateMachine.version();
  }

  @Override
  public int requiredVersion(Bytes command) {
    SessionCommand decoded = SessionCommand.decode(command).orElse(null);
    int version = userCommand(decoded).map(stateMachine::requiredVersion).orElse(0);
    return decoded instanceof SessionCommand.Identified
        ? Math.max(version, callersSince().orElse(0))
        : version;
  }

  @Override
  public OptionalInt callersSince() {
    return stateMachine.callersSince();
  }

  @Override
  public void onVersionFinalized(int version) {
    current.setVersion(version);
    stateMachine.onVersionFinalized(version);
  }

  @Override
  public void rehearseFinalization() {
    stateMachine.rehearseFinalization();
  }

  private static Optional<Bytes> userCommand(@Nullable SessionCommand command) {
    return switch (command) {
      case SessionCommand.Identified identified -> userCommand(identified.command());
      case SessionCommand.Numbered numbered -> Optional.of(numbered.command());
      case SessionCommand.WithoutSession plain -> Optional.of(plain.command());
      case SessionCommand.Open _,
          SessionCommand.Withdraw _,
          SessionCommand.ReportSilence _,
          SessionCommand.KeepAlive _,
          SessionCommand.Close _ ->
          Optional.empty();
      case null -> Optional.empty();
    };
  }

  @Override
  public SessionResult<R> apply(EntryId id, Bytes command) {
    return applyAll(List.of(Entry.command(id, command)), id).get(0);
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<SessionResult<R>> results) {
    applyBatch(commands, through, results::add, results::progress);
    current.onApplied(through);
  }

  List<SessionResult<R>> applyAll(List<Entry> commands, EntryId through) {
    List<SessionResult<R>> results = new ArrayList<>();
    applyBatch(commands, through, results::add, () -> {});
    current.onApplied(through);
    return results;
  }

  void applyBatch(
      List<Entry> commands,
      EntryId through,
      Consumer<SessionResult<R>> results,
      Runnable onProgress) {
    new SessionBatch<>(table, stateMachine, codec, current, results, onProgress)
        .apply(commands, through);
  }

  @Override
  public Bytes query(Bytes query) {
    return stateMachine.query(query);
  }

  @Override
  public Snapshot capture() {
    SessionTable captured = table.copy();
    Snapshot digests = comparisonState().capture();
    Snapshot inner = stateMachine.capture();
    return new Snapshot() {
      @Override
      public void writeTo(DataOutputStream sink) throws IOException {
        captured.writeTo(sink);
        digests.writeTo(sink);
        inner.writeTo(sink);
      }

      @Override
      public void close() {
        inner.close();
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    SessionTable loaded = SessionTable.readFrom(snapshot);
    comparisonState()
        .restore(
            snapshot, observer -> observer.onSuperseded(current.metaBefore(meta), this::capture));
    replaceTable(loaded);
    stateMachine.restore(meta, snapshot);
    current.onLoaded(meta.last());
  }

  @Override
  public String describeCommand(Bytes command) {
    SessionCommand decoded = SessionCommand.decode(command).orElse(null);
    return switch (decoded) {
      case SessionCommand.Identified(String caller, SessionCommand inner) ->
          describeCommand(inner.encode()) + " by " + caller;
      case SessionCommand.Numbered numbered ->
          stateMachine.describeCommand(numbered.command())
              + " (session %d)".formatted(numbered.header().session());
      case SessionCommand.WithoutSession withoutSession ->
          stateMachine.describeCommand(withoutSession.command());
      case SessionCommand.KeepAlive keepAlive ->
          "keep session %d alive".formatted(keepAlive.header().session());
      case SessionCommand.Withdraw withdraw ->
          "withdraw command %d of session %d"
              .formatted(withdraw.number(), withdraw.header().session());
      case SessionCommand.ReportSilence report ->
          "report the silence of the sessions "
              + report.sessions().stream().map(SessionCommand.Silent::session).toList();
      case SessionCommand.Close close -> "close session %d".formatted(close.header().session());
      case SessionCommand.Open _ -> "open a session";
      case null -> command.toString();
    };
  }

  @Override
  public String describeResult(Bytes command, SessionResult<R> result) {
    if (result instanceof SessionResult.Refused<R> refused) {
      return "refused: " + refused.reason();
    }
    if (result instanceof SessionResult.Applied<R> applied) {
      return userCommand(SessionCommand.decode(command).orElse(null))
          .map(own -> stateMachine.describeResult(own, applied.result()))
          .orElseGet(result::toString);
    }
    return result.toString();
  }

  @Override
  public String describeClass() {
    return stateMachine.describeClass();
  }

  @Override
  public String describeState() {
    return stateMachine.describeState();
  }

  /**
   * Encodes results, so that a repeated command can return its original result. Called on the apply thread. Equal
   * results must have equal encodings on all nodes. An exception stops the node.
   */
  public interface ResultCodec<R> {
    ResultCodec<Bytes> BYTES =
        new ResultCodec<>() {
          @Override
          public Bytes encode(Bytes result) {
            return result;
          }

          @Override
          public Bytes decode(Bytes bytes) {
            return bytes;
          }
        };

    ResultCodec<Long> LONG =
        new ResultCodec<>() {
          @Override
          public Bytes encode(Long result) {
            return Bytes.ofLong(result);
          }

          @Override
          public Long decode(Bytes bytes) {
            return bytes.getLong(0);
          }
        };

    ResultCodec<String> UTF8 =
        new ResultCodec<>() {
          @Override
          public Bytes encode(String result) {
            return Bytes.utf8(result);
          }

          @Override
          public String decode(Bytes bytes) {
            return bytes.toUtf8();
          }
        };

    Bytes encode(R result);

    /** Decodes a result that any node has encoded with this or an earlier version of the codec. */
    R decode(Bytes bytes);
  }
}
