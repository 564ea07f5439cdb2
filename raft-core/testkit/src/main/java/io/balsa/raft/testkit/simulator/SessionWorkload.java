package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A workload for a state machine with sessions. The state machine contains a ledger that fails if a command is applied
 * twice. Regular clients propose commands without a session, and {@link SessionClients} use sessions.
 */
@Internal
public final class SessionWorkload implements SimWorkload<SessionStateMachine<Long>> {
  public static final SessionWorkload SUBJECT = new SessionWorkload();

  private static final long MARK = 0x4C_45_44_47_45_52_3A_20L;

  private SessionWorkload() {}

  @Override
  public SessionStateMachine<Long> create() {
    return new SessionStateMachine<>(new Ledger(), ResultCodec.LONG);
  }

  @Override
  public Bytes command(SplittableRandom random, long number) {
    return SessionStateMachine.withoutSession(command(number));
  }

  /** Returns the ledger's command: a marker and the command's number. */
  static Bytes command(long number) {
    byte[] bytes = new byte[2 * Long.BYTES];
    Bytes.ofLong(MARK).copyTo(bytes, 0);
    Bytes.ofLong(number).copyTo(bytes, Long.BYTES);
    return Bytes.wrap(bytes);
  }

  /**
   * Returns the number of the ledger's command in the entry, or empty if the entry contains no such command. The
   * command is always at the entry's end.
   */
  static Optional<Long> commandIn(Bytes entry) {
    int start = entry.size() - 2 * Long.BYTES;
    return start >= 0 && entry.getLong(start) == MARK
        ? Optional.of(entry.getLong(start + Long.BYTES))
        : Optional.empty();
  }

  @Override
  public Object observe(SessionStateMachine<Long> stateMachine, long number) {
    return ((Ledger) stateMachine.inner()).positions.size();
  }

  /** Returns the command's position in the node's ledger, or empty if it wasn't applied. */
  static Optional<Long> position(SimNode<?> node, long command) {
    SessionStateMachine<?> machine = (SessionStateMachine<?>) node.stateMachine();
    return Optional.ofNullable(((Ledger) machine.inner()).positions.get(command));
  }

  /**
   * Maps the number of each command to its position in the order of application. A run can have 100,000 commands and a
   * snapshot after every dozen commands, so snapshots share the append-only array instead of copying it.
   */
  private static final class Ledger implements StateMachine<Long> {
    private final Map<Long, Long> positions = new HashMap<>();

    /** The commands in the order of their positions, followed by unused elements. */
    private long[] commands = new long[16];

    @Override
    public Long apply(EntryId id, Bytes command) {
      long number = command.getLong(Long.BYTES);
      int before = positions.size();
      long position = before + 1L;
      Long previous = positions.putIfAbsent(number, position);
      if (previous != null) {
        throw new PropertyViolation(
            "AppliedOnce",
            number + " at " + id + " had already been applied at position " + previous);
      }
      if (before == commands.length) {
        commands = Arrays.copyOf(commands, 2 * before);
      }
      commands[before] = number;
      return position;
    }

    @Override
    public Snapshot capture() {
      long[] captured = commands;
      int count = positions.size();
      return sink -> {
        ByteBuffer bytes = ByteBuffer.allocate(count * Long.BYTES);
        bytes.asLongBuffer().put(captured, 0, count);
        sink.writeInt(count);
        sink.write(bytes.array());
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      int count = snapshot.readInt();
      commands = new long[Math.max(16, count)];
      positions.clear();
      for (int i = 0; i < count; i++) {
        commands[i] = snapshot.readLong();
        positions.put(commands[i], i + 1L);
      }
    }
  }
}
