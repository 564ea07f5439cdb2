package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.util.SplittableRandom;

/** Registers with a bug that clients can observe: they ignore snapshots. */
final class ForgetfulRegisters implements StateMachine<Long> {
  static final SimOptions<ForgetfulRegisters> OPTIONS =
      SimOptions.of(
          new SimWorkload<>() {
            @Override
            public ForgetfulRegisters create() {
              return new ForgetfulRegisters();
            }

            @Override
            public Bytes command(SplittableRandom random, long number) {
              return RegisterMap.SUBJECT.command(random, number);
            }

            @Override
            public Object observe(ForgetfulRegisters state, long number) {
              return RegisterMap.SUBJECT.observe(state.registers, number);
            }
          });

  private final RegisterMap registers = new RegisterMap();

  @Override
  public Long apply(EntryId id, Bytes command) {
    return registers.apply(id, command);
  }

  @Override
  public Snapshot capture() {
    return registers.capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) {}
}
