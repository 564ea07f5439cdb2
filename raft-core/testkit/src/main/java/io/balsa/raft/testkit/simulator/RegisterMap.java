package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The default state machine: a few registers. Each command writes its number to one register and returns the previous
 * value. Some commands are refused if their register contains an even number.
 */
@Internal
public final class RegisterMap implements StateMachine<Long> {
  /** A workload that writes and reads five registers. */
  public static final SimWorkload<RegisterMap> SUBJECT = new Subject("");

  private static final int REGISTERS = 5;

  private final SortedMap<Byte, Long> registers = new TreeMap<>();

  /** Returns whether the command can be refused. Such a command has its first byte, the register, inverted. */
  private static boolean isRefusable(Bytes command) {
    return command.byteAt(0) < 0;
  }

  /** Returns the register that the command writes. */
  static byte register(Bytes command) {
    byte first = command.byteAt(0);
    return isRefusable(command) ? (byte) ~first : first;
  }

  /** Returns the value that the command writes. */
  static long value(Bytes command) {
    return command.getLong(1);
  }

  /** Returns the register that the read with this number reads. */
  static byte registerOfRead(long number) {
    return (byte) (number % REGISTERS);
  }

  @Override
  public Long apply(EntryId id, Bytes command) {
    if (isRefusable(command) && registers.getOrDefault(register(command), 0L) % 2 == 0) {
      throw new CommandRefusedException("the register contains an even number");
    }
    Long before = registers.put(register(command), value(command));
    return before == null ? 0L : before;
  }

  @Override
  public Snapshot capture() {
    SortedMap<Byte, Long> captured = new TreeMap<>(registers);
    return sink -> {
      sink.writeInt(captured.size());
      for (var register : captured.entrySet()) {
        sink.writeByte(register.getKey());
        sink.writeLong(register.getValue());
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    registers.clear();
    int size = snapshot.readInt();
    for (int i = 0; i < size; i++) {
      byte key = snapshot.readByte();
      registers.put(key, snapshot.readLong());
    }
  }

  /** Like {@link #SUBJECT}, but all runs have a feature such as "groups", instead of a few. */
  public static SimWorkload<RegisterMap> always(String feature) {
    return new Subject(feature);
  }

  /** @param feature the name of a switch that all runs enable, or "" */
  record Subject(String feature) implements SimWorkload<RegisterMap> {
    @Override
    public RegisterMap create() {
      return new RegisterMap();
    }

    @Override
    public Bytes command(SplittableRandom random, long number) {
      byte[] command = new byte[1 + Long.BYTES];
      command[0] = (byte) random.nextInt(REGISTERS);
      Bytes.ofLong(number).copyTo(command, 1);
      return Bytes.wrap(command);
    }

    @Override
    public Bytes refusable(Bytes command) {
      byte[] refusable = command.toByteArray();
      refusable[0] = (byte) ~refusable[0];
      return Bytes.wrap(refusable);
    }

    @Override
    public Object observe(RegisterMap registers, long number) {
      return registers.registers.getOrDefault(registerOfRead(number), 0L);
    }
  }
}
