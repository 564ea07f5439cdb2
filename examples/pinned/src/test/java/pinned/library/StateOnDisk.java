package pinned.library;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import io.balsa.raft.testkit.simulator.RunScope;
import io.balsa.raft.testkit.simulator.SimDurableWorkload;
import io.balsa.raft.testkit.simulator.SimOptions;
import io.balsa.raft.testkit.simulator.Simulator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The code of docs/library/state-on-disk.md. */
final class StateOnDisk {
  static final class Ledger extends RocksStateMachine<Bytes> {
    /** A command is a text such as "bank alice 100 salary". */
    private static final Pattern TRANSFER = Pattern.compile("(\\w+) (\\w+) (\\d{1,9}) .*");

    public Ledger(Path directory) {
      super(directory);
    }

    /** Returns the number of the transfer. */
    @Override
    protected Bytes apply(Batch db, Bytes command) {
      Matcher transfer = TRANSFER.matcher(command.toUtf8());
      if (!transfer.matches()) {
        throw new CommandRefusedException("expected FROM TO AMOUNT MEMO");
      }
      long amount = Long.parseLong(transfer.group(3));
      if (add(db, "balance/" + transfer.group(1), -amount) < 0 && !transfer.group(1).equals("bank")) {
        throw new CommandRefusedException("insufficient funds"); // reverts the write
      }
      add(db, "balance/" + transfer.group(2), amount);
      long number = add(db, "transfers", 1);
      db.put(Bytes.utf8(String.format(Locale.ROOT, "journal/%012d", number)), command);
      return Bytes.ofLong(number);
    }

    private static long add(Batch db, String key, long amount) {
      long sum = amount + Long.parseLong(db.get(Bytes.utf8(key)).map(Bytes::toUtf8).orElse("0"));
      db.put(Bytes.utf8(key), Bytes.utf8(Long.toString(sum)));
      return sum;
    }

    /** Lists the first 1,000 rows with a prefix. */
    @Override
    protected Bytes query(View db, Bytes prefix) {
      StringJoiner rows = new StringJoiner("\n");
      db.scan(prefix, prefix, 1000)
          .forEach((key, row) -> rows.add(key.toUtf8() + " " + row.toUtf8()));
      return Bytes.utf8(rows.toString());
    }
  }

  public static void host(RaftServer.Builder builder) {
    builder.groups((tenant, directory) -> new Ledger(directory));
  }

  public static RaftGroup addTenant(RaftService service, String tenant) {
    service.admin().createGroup(tenant);
    return service.group(tenant);
  }

  /** Books a transfer exactly once, after the earlier ones of this client. */
  public static CompletableFuture<Long> transfer(RaftGroup tenant, String transfer) {
    return tenant.propose(Bytes.utf8(transfer)).thenApply(number -> number.getLong(0));
  }

  public static CompletableFuture<String> list(RaftGroup tenant, String prefix) {
    return tenant.query(ReadMode.LINEARIZABLE, Bytes.utf8(prefix)).thenApply(Bytes::toUtf8);
  }

  @Test
  void ledgerSurvivesCrashesAndPartitions() {
    var workload =
        SimDurableWorkload.withSessions(
            Ledger::new,
            ResultCodec.BYTES,
            (random, unique) -> Bytes.utf8("bank account" + random.nextInt(5) + " 10 " + unique));
    RunScope brief = RunScope.FULL.withFaults(Duration.ofSeconds(2)).withClientsMax(1);
    Simulator.run(1, SimOptions.of(workload).within(brief));
  }
}
