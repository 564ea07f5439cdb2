package io.balsa.raft.testkit.fleet;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A state machine whose state is a hash chain of its commands. It shows each step to the checkers. */
class ChainMachine implements StateMachine<Bytes>, SessionListener, AutoCloseable {
  final Fleet fleet;
  final Host host;
  final Directory directory;
  final String name;
  final long group;
  final Path state;

  Chain chain = Chain.EMPTY;

  /** This replica's state when the operator last started a recovery of its cluster. */
  Chain beforeRecovery = Chain.EMPTY;

  /** The last time at which the node was known to hear a leader. */
  long leaderHeardAt = -World.FOREVER;

  /**
   * Whether the group still needed this closed replica: it remained a voter in the newest known membership for as long as its
   * files existed.
   */
  boolean wasNeeded;

  /**
   * How many kept logs the directory had when it was damaged, if the group was deleted then. No leader can demote the replica, so
   * the repair must keep one more.
   */
  Optional<Long> keptLogs = Optional.empty();

  /** Whether the state was loaded from a snapshot or a file. The replica then hasn't published the events of the commands in it. */
  boolean wasLoaded;

  private final SimProcess process;
  private final int version;

  /** Null while the server restores or recovers the group. */
  private @Nullable RaftNode<?> node;

  private @Nullable CommandContext context;
  private int finalized;
  private boolean hasLeader;
  private boolean isClosed;

  /** @param state the state machine's directory, whose name is the id of the group */
  ChainMachine(Host host, SimProcess process, String name, Path state) {
    this.fleet = host.site.fleet;
    this.host = host;
    this.directory = host.directory;
    this.process = process;
    this.name = name;
    this.state = state;
    this.group = Long.parseLong(String.valueOf(state.getFileName()));
    this.version = host.version;
  }

  void attach(RaftNode<?> opened) {
    process.checkAlive();
    node = opened;
    opened.addListener(status -> {
      onLeader(status.leader().isPresent());
      fleet.tell(checker -> checker.onStatus(this, status));
    });
    ChainMachine before = directory.replicas.put(group, this);
    fleet.tell(checker -> checker.onOpen(this, before));
  }

  @Override
  public void attach(CommandContext value) {
    context = value;
  }

  private void onLeader(boolean isKnown) {
    if (hasLeader && isRunning()) {
      leaderHeardAt = process.world().now();
    }
    hasLeader = isKnown;
  }

  boolean isRunning() {
    return node != null && !isClosed && process.isAlive();
  }

  /** Returns whether the replica runs, and hasn't failed. */
  boolean serves() {
    return isRunning() && !Objects.requireNonNull(node).stopped().isDone();
  }

  CompletableFuture<Chain> read() {
    return Objects.requireNonNull(node).query(ReadMode.LINEARIZABLE, () -> chain);
  }

  /** Returns the session of the current command. */
  long session() {
    return Objects.requireNonNull(context).session();
  }

  NodeStatus status() {
    return Objects.requireNonNull(node).status();
  }

  @Override
  public void onVersionFinalized(int value) {
    finalized = value;
  }

  /** Returns the finalized version that the current command sees. */
  int finalizedVersion() {
    return Objects.requireNonNull(context).version();
  }

  @Override
  public int version() {
    return version;
  }

  @Override
  public int requiredVersion(Bytes command) {
    return Command.decode(command).version();
  }

  @Override
  public Bytes apply(EntryId id, Bytes command) {
    process.checkAlive();
    if (name.equals(FailedGroup.NAME)) {
      process.world().reached("GROUP_FAILED");
      throw new UncheckedIOException(new IOException("this group fails on purpose"));
    }
    Chain next = fleet.extend(chain, Command.decode(command));
    fleet.tell(checker -> checker.onApply(this, next, id));
    chain = next;
    for (String key : Watcher.keysOf(chain.last)) {
      Objects.requireNonNull(context).publish(Bytes.utf8(key), Bytes.ofLong(chain.hash));
    }
    return Bytes.ofLong(chain.hash);
  }

  @Override
  public void onSessionEnded(long ended) {
    fleet.tell(checker -> checker.onSessionEnded(this, ended));
  }

  /**
   * Returns the state's hash, the number of this replica's {@link Era} (its history since the last restore or recovery), and the
   * finalized version.
   */
  @Override
  public Bytes query(Bytes query) {
    process.checkAlive();
    return Bytes.wrap(
        ByteBuffer.allocate(24)
            .putLong(chain.hash)
            .putLong(fleet.histories.eraOf(this, 0).number)
            .putLong(finalized)
            .array());
  }

  /**
   * Provides a digest, so that the divergence check runs. A false alarm of that check is logged with an exception, which fails
   * the run.
   */
  @Override
  public Optional<LongSupplier> captureDigest(int finalized) {
    long digest = chain.hash;
    return Optional.of(() -> digest);
  }

  @Override
  public Snapshot capture() {
    fleet.tell(checker -> checker.onSave(this));
    long hash = chain.hash;
    return out -> out.writeLong(hash);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
    process.checkAlive();
    load(fleet.chain(in.readLong()), meta.last());
  }

  void load(Chain next, EntryId through) {
    wasLoaded = true;
    fleet.tell(checker -> checker.onRestore(this, next, through));
    chain = next;
  }

  @Override
  public void close() {
    onLeader(false);
    fleet.tell(checker -> checker.onClose(this));
    isClosed = true;
  }

  @Override
  public String toString() {
    return "%s's replica of %s (g%d)".formatted(host, name, group);
  }
}
