package io.balsa.examples.ledger;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import java.nio.file.Path;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The accounts of one tenant, and the journal of their transfers. Only the account "bank" may be overdrawn. */
public class Ledger extends RocksStateMachine<Bytes> {
  // example:ledger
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
  // example:end
}
