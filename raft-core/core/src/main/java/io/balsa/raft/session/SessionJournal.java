package io.balsa.raft.session;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Stores a session table in the rows of a durable state machine. The first rows are the whole table. Further rows list the
 * changes of each batch, about 60 bytes and the result per command. When the changes outgrow the table, it replaces all
 * rows, so the amortized cost of a command doesn't depend on the number of sessions. Not thread-safe.
 */
final class SessionJournal {
  private static final byte ADDED = 1;
  private static final byte ADVANCED = 2;
  private static final byte APPLIED = 3;
  private static final byte REMOVED = 4;

  private static final int CHANGE_BYTES_MIN = 16 << 10;

  /** A row ends after the record that reaches this size, so that a large table is never copied on the heap at once. */
  private static final int ROW_BYTES_TARGET = 16 << 10;

  /** The overhead that is charged for each row in addition to its size, which limits the number of rows. */
  private static final int ROW_BYTES = 256;

  private final SessionRows rows;
  private final List<Writable> changes = new ArrayList<>();
  private int rowCount;

  /** How many more bytes of changes may be appended before the whole table is written again. */
  private long remainingBytes;

  interface Writable {
    void writeTo(DataOutput out) throws IOException;
  }

  SessionJournal(SessionRows rows) {
    this.rows = rows;
  }

  /** Records a new session, which must not change until the next {@link #save}. */
  void onAdded(SessionState session) {
    add(ADDED, session.id(), session::writeTo);
  }

  void onAdvanced(long session, SessionState.Progress progress) {
    add(ADVANCED, session, progress::writeTo);
  }

  void onApplied(long session, long number, CommandOutcome outcome) {
    add(
        APPLIED,
        session,
        out -> {
          out.writeLong(number);
          outcome.writeTo(out);
        });
  }

  void onRemoved(long session) {
    add(REMOVED, session, out -> {});
  }

  private void add(byte kind, long session, Writable details) {
    changes.add(out -> {
      out.writeByte(kind);
      out.writeLong(session);
      details.writeTo(out);
    });
  }

  /** Stores the changes since the last call. */
  void save(SessionTable table) {
    if (changes.isEmpty()) {
      return;
    }
    if (remainingBytes > 0) {
      remainingBytes -= appendChanges();
      return;
    }
    while (rowCount > 0) {
      rows.delete(--rowCount);
    }
    changes.clear();
    changes.add(new SessionTable()::writeTo); // for the version of the format
    table.forEach(this::onAdded);
    remainingBytes = Math.max(CHANGE_BYTES_MIN, appendChanges());
  }

  /** Writes the recorded changes as new rows, and returns their size including the overhead per row. */
  private long appendChanges() {
    long bytes = 0;
    for (Iterator<Writable> unwritten = changes.iterator(); unwritten.hasNext(); ) {
      ByteArrayOutputStream row = new ByteArrayOutputStream();
      while (unwritten.hasNext() && row.size() < ROW_BYTES_TARGET) {
        encode(unwritten.next(), row);
      }
      rows.put(rowCount++, Bytes.wrap(row.toByteArray()));
      bytes += ROW_BYTES + row.size();
    }
    changes.clear();
    return bytes;
  }

  static void encode(Writable part, OutputStream memory) {
    try {
      part.writeTo(new DataOutputStream(memory));
    } catch (IOException e) {
      throw new AssertionError("writing to memory can't fail", e);
    }
  }

  /** Returns the stored table, which reports its further changes to this journal. */
  SessionTable load() {
    SessionTable table = new SessionTable();
    rowCount = 0;
    for (var row = rows.get(0); row.isPresent(); row = rows.get(++rowCount)) {
      try (var in = new DataInputStream(row.get().readWith(ByteArrayInputStream::new))) {
        table = rowCount == 0 ? SessionTable.readFrom(in) : table;
        while (in.available() > 0) {
          replay(in, table);
        }
      } catch (IOException e) {
        throw new StorageException("can't read the stored sessions: " + e, e);
      }
    }
    var _ = table.takeEnded(); // The stored state already reflects these ends.
    remainingBytes = 0;
    table.reportTo(this);
    return table;
  }

  private static void replay(DataInput in, SessionTable table) throws IOException {
    byte kind = in.readByte();
    long session = in.readLong();
    switch (kind) {
      case ADDED -> table.add(SessionState.readFrom(in));
      case ADVANCED -> table.advance(session, SessionState.Progress.readFrom(in));
      case APPLIED -> table.applied(session, in.readLong(), CommandOutcome.readFrom(in));
      case REMOVED -> table.remove(session);
      default -> throw new IOException("a newer version of Balsa wrote the change " + kind);
    }
  }
}
