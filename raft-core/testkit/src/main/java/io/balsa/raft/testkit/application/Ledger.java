package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.world.SimProcess;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** A state machine whose state is a hash of all commands. It sometimes blocks, finds its disk full, or fails. */
class Ledger implements StateMachine<Long> {
  /** The number of times that a snapshot repeats the hash, so that it has several chunks. */
  private static final int COPIES = 6;

  record State(EntryId applied, long hash) {
    static final State EMPTY = new State(EntryId.ZERO, 0);
  }

  final LedgerReplica replica;
  private final Stage stage;
  private final SimProcess process;
  State state;
  private long blockedSince = Long.MAX_VALUE;
  private int openCaptures;
  private boolean isClosed;

  /** Whether no command was applied since the start. */
  private boolean isCold = true;

  Ledger(LedgerReplica replica, State state) {
    this.replica = replica;
    this.stage = replica.stage;
    this.process = replica.application().process;
    this.state = state;
  }

  /** A ledger that keeps its last flushed state across restarts. */
  static final class Durable extends Ledger implements DurableStateMachine<Long> {
    Durable(LedgerReplica replica) {
      super(replica, replica.flushed);
    }

    @Override
    public EntryId lastApplied() {
      return state.applied();
    }

    @Override
    public EntryId flush() {
      State flushing = state;
      misbehave(8);
      replica.flushed = flushing;
      return flushing.applied();
    }
  }

  @Override
  public int version() {
    return replica.version;
  }

  @Override
  public int requiredVersion(Bytes command) {
    return version() > 0 && command.size() % 5 == 0 ? command.size() % 4 : 0;
  }

  @Override
  public Long apply(EntryId id, Bytes command) {
    throw new AssertionError("the driver calls applyAll");
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<Long> results) {
    checkOpen();
    for (Entry command : commands) {
      stage.check(
          requiredVersion(command.payload()) <= version(),
          "CommandUnderstood",
          "%s is too old for %s",
          replica,
          command);
      boolean wasCold = isCold;
      isCold = false;
      misbehaveOnApplyThread(wasCold ? 2 : 100);
      state = new State(command.id(), 31 * state.hash() + command.payload().getLong(0));
      replica.history.onApplied(replica, command, state.hash());
      results.add(state.hash());
    }
    state = new State(through, state.hash());
    replica.onApplied(state);
  }

  @Override
  public Snapshot capture() {
    checkOpen();
    if (isFaulty(40)) {
      throw new InjectedException();
    }
    byte[] content = encode(state.hash());
    openCaptures++;
    return new Snapshot() {
      @Override
      public void writeTo(DataOutputStream sink) throws IOException {
        sink.write(content[0]);
        misbehave(10);
        sink.write(content, 1, content.length - 1);
      }

      @Override
      public Optional<InputStream> open() {
        return stage.oneIn(2) ? Optional.empty() : Optional.of(new ByteArrayInputStream(content));
      }

      @Override
      public void close() {
        openCaptures--;
      }
    };
  }

  private static byte[] encode(long hash) {
    ByteBuffer content = ByteBuffer.allocate(COPIES * Long.BYTES);
    while (content.hasRemaining()) {
      content.putLong(hash + content.position());
    }
    return content.array();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    if (replica.isOpen()) {
      misbehaveOnApplyThread(2);
    }
    byte[] content = snapshot.readAllBytes();
    checkOpen();
    state = new State(meta.last(), ByteBuffer.wrap(content).getLong());
    stage.check(
        Arrays.equals(content, encode(state.hash())),
        "StateMatchesReplay",
        "%s restores a damaged snapshot",
        replica);
    replica.onApplied(state);
  }

  private void misbehaveOnApplyThread(int rarity) {
    blockedSince = stage.world.now();
    try {
      misbehave(rarity);
    } finally {
      blockedSince = Long.MAX_VALUE;
    }
  }

  /** In one of {@code rarity} calls, injects a fault: throws an exception, reports a full disk, or blocks. */
  final void misbehave(int rarity) {
    checkOpen();
    if (!isFaulty(rarity)) {
      return;
    }
    switch (stage.random.nextInt(6)) {
      case 0 -> {
        replica.note("has a state machine that fails");
        throw new InjectedException();
      }
      case 1, 2 -> {
        replica.note("has a state machine without disk space");
        stage.world.after(0, replica::readLocally);
        throw new StorageException.Retryable("the disk is full", new InjectedException());
      }
      default -> {
        replica.note("has a state machine that blocks");
        stage.world.after(stage.random.nextLong(stage.elections(5)), replica::readLocally);
        var _ =
            process.await(
                stage.phaseEnd(), Duration.ofNanos(stage.random.nextLong(stage.elections(20))));
        checkOpen();
      }
    }
  }

  private boolean isFaulty(int rarity) {
    return stage.isActive() && stage.oneIn(rarity);
  }

  long blockedNanos() {
    return Math.max(0, stage.world.now() - blockedSince);
  }

  private void checkOpen() {
    process.checkAlive();
    stage.check(
        !isClosed, "CloseReleases", "%s uses its state machine after it was closed", replica);
  }

  /** Called when the node was closed. An application would now close its database. */
  void close() {
    isClosed = true;
    stage.check(
        openCaptures == 0,
        "CloseReleases",
        "%s was closed with %d open snapshots",
        replica,
        openCaptures);
  }
}
