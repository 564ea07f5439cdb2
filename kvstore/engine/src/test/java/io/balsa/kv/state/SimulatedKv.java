package io.balsa.kv.state;

import com.google.protobuf.UnknownFieldSet;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.simulator.SimWorkload;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The store as a subject of the simulator: the real state machine on the heap, driven by real commands. It removes compacted
 * history immediately, so that equal states have equal rows.
 */
public final class SimulatedKv implements StateMachine<KvResult> {
  /** Sends puts, deletes, transactions, lease commands and compactions; observes ranges and checksums. */
  public static final SimWorkload<SimulatedKv> SUBJECT = new Subject();

  private static final int COMPACTED_ROWS = 7;

  private final KvStateMachine state =
      KvStateMachine.on(
          new HeapStore(),
          KvStateConfig.DEFAULT.withCompaction(
              new CompactionConfig(COMPACTED_ROWS, Duration.ZERO)));

  @Override
  public KvResult apply(EntryId id, Bytes command) {
    return applyAll(List.of(Entry.command(id, command)), id).get(0);
  }

  @Override
  public void applyAll(List<Entry> commands, EntryId through, Results<KvResult> results) {
    applyAll(commands, through).forEach(results::add);
  }

  private List<KvResult> applyAll(List<Entry> commands, EntryId through) {
    List<KvResult> results = state.applyAll(commands, through);
    compact();
    return results;
  }

  private void compact() {
    boolean more = true;
    while (more) {
      more = state.compactStep();
    }
  }

  @Override
  public Snapshot capture() {
    return state.capture();
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    state.restore(meta, snapshot);
    compact();
  }

  private static final class Subject implements SimWorkload<SimulatedKv> {
    /** The number of an unknown field that makes otherwise identical commands distinct. */
    private static final int NUMBER_FIELD = 1_000;

    /** The approximate number of operations per new revision. */
    private static final int NUMBERS_PER_REVISION = 3;

    private static final int TERMS = 5;

    @Override
    public SimulatedKv create() {
      return new SimulatedKv();
    }

    @Override
    public Bytes command(SplittableRandom random, long number) {
      KvCommand.Builder command =
          new RandomCommands(random.nextLong())
              .command(
                  number / NUMBERS_PER_REVISION,
                  0,
                  random.nextLong(1, TERMS),
                  lease -> random.nextLong(number + 1));
      UnknownFieldSet.Field mark = UnknownFieldSet.Field.newBuilder().addVarint(number).build();
      return CommandCodec.encode(
          command.setUnknownFields(
              UnknownFieldSet.newBuilder().addField(NUMBER_FIELD, mark).build()));
    }

    @Override
    public Object observe(SimulatedKv kv, long number) {
      RandomCommands commands = new RandomCommands(number);
      List<Object> seen = new ArrayList<>();
      try (ReadView view = kv.state.view()) {
        seen.add(view.currentRevision());
        seen.add(view.compactedRevision());
        seen.add(range(view, commands));
        seen.add(kv.state.hashKv(0));
        seen.add(kv.state.leases().all());
      }
      return seen;
    }

    private static Object range(ReadView view, RandomCommands commands) {
      try {
        return view.range(commands.range(view.currentRevision()));
      } catch (KvException e) {
        return e.error();
      }
    }
  }
}
