package io.balsa.kv.state.rows;

import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.proto.command.ArchiveWriter;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.proto.command.TimelineStart;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.raft.archive.Writer;
import io.balsa.raft.model.DataCorruptionException;
import java.util.List;
import java.util.Optional;

/**
 * The row that names the state's timeline in the archive. A timeline is one Raft log, so a state leaves it when it is
 * restored, and when {@code --force-new-cluster} changes the cluster id. Stateless.
 */
public final class TimelineTable {
  private TimelineTable() {}

  /** Returns the row that names the state's log in the archive; the default instance if the state was never archived. */
  public static TimelineRow load(OrderedReader rows) {
    byte[] row = rows.get(Tables.TIMELINE);
    try {
      return row == null ? TimelineRow.getDefaultInstance() : TimelineRow.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("the timeline row is damaged", e);
    }
  }

  /** Returns whether the archived log (timeline) that the row names belongs to this cluster and hasn't ended. */
  public static boolean isCurrent(TimelineRow row, long clusterId) {
    return isOpen(row) && row.getClusterId() == clusterId;
  }

  /** Returns whether the row names an archived log (timeline), and has no index at which the state has left that log. */
  public static boolean isOpen(TimelineRow row) {
    return !row.getId().isEmpty() && row.getEndIndex() == 0;
  }

  /** Applies a command that starts, updates or ends the cluster's log in the archive. {@code index} is that of the command's entry. */
  public static void start(BatchOverlay rows, TimelineStart start, long index) {
    after(load(rows), start, index).ifPresent(row -> store(rows, row));
  }

  /**
   * Returns the row after the command at a log index; empty if the command is ignored. If several commands start a new log
   * (timeline) in the archive, the first one wins, unless a later one takes the archive over.
   */
  public static Optional<TimelineRow> after(TimelineRow old, TimelineStart start, long index) {
    boolean isCurrent = isCurrent(old, start.getClusterId());
    if (isCurrent && old.getId().equals(start.getId())) {
      return Optional.of(updated(old, start));
    } else if (start.getIsNew() && (!isCurrent || start.getTakesOver())) {
      return Optional.of(successor(old, start, index));
    } else if (isOpen(old) && !isCurrent) {
      return Optional.of(old.toBuilder().setEndIndex(index - 1).build());
    }
    return Optional.empty();
  }

  private static TimelineRow successor(TimelineRow old, TimelineStart start, long index) {
    TimelineRow.Builder next =
        TimelineRow.newBuilder()
            .setId(start.getId())
            .setClusterId(start.getClusterId())
            .setUrl(start.getUrl())
            .setTakesOver(start.getTakesOver());
    if (old.getId().isEmpty()) {
      next.setHistory(start.getId());
    } else {
      // After --force-new-cluster, the log continues without a recorded end of the old timeline, so
      // index - 1 is only an upper bound of the branch point.
      next.setHistory(old.getHistory())
          .setParent(old.getId())
          .setBranchIndex(old.getEndIndex() == 0 ? index - 1 : old.getEndIndex());
    }
    return next.build();
  }

  private static void store(BatchOverlay rows, TimelineRow row) {
    rows.effects()
        .add(Effect.TIMELINE, row.getClusterId(), row.getBranchIndex(), row.getWritersCount())
        .and(row.getIdBytes());
    rows.put(Tables.TIMELINE, row.toByteArray());
  }

  public static TimelineRow updated(TimelineRow row, TimelineStart update) {
    TimelineRow.Builder next = row.toBuilder();
    if (update.hasWriter()) {
      next.clearWriters();
      for (Writer writer : writerOf(update.getWriter()).addedTo(writers(row))) {
        next.addWriters(encode(writer));
      }
    }
    boolean isLaterWriter = update.hasWriter() && row.getWritersCount() > 0;
    if (!update.getUrl().isEmpty() && !isLaterWriter) {
      next.setUrl(update.getUrl());
    }
    return next.setIsArchived(row.getIsArchived() || update.getIsArchived())
        .setHasDiverged(row.getHasDiverged() || update.getHasDiverged())
        .setIsOff(update.getIsOff())
        .build();
  }

  public static List<Writer> writers(TimelineRow row) {
    return row.getWritersList().stream().map(TimelineTable::writerOf).toList();
  }

  private static Writer writerOf(ArchiveWriter writer) {
    return new Writer(writer.getTerm(), writer.getNonce());
  }

  public static ArchiveWriter encode(Writer writer) {
    return ArchiveWriter.newBuilder().setTerm(writer.term()).setNonce(writer.nonce()).build();
  }

  /**
   * Records that a restored state shares the old cluster's archived log only through this index, unless an end is recorded
   * already.
   */
  public static void end(OrderedReader rows, long index, StoreWrites writes) {
    ended(rows, index).ifPresent(row -> writes.put(Tables.TIMELINE, row));
  }

  /** Returns the row that {@link #end} would write; empty if the state was never archived. */
  public static Optional<byte[]> ended(OrderedReader rows, long index) {
    TimelineRow old = load(rows);
    return endedAt(old, old.getEndIndex() == 0 ? index : old.getEndIndex());
  }

  /** Records the index through which a standby has applied the archived log of the cluster that it follows. */
  public static void branchAt(BatchOverlay rows, long index) {
    endedAt(load(rows), index).ifPresent(row -> rows.put(Tables.TIMELINE, row));
  }

  private static Optional<byte[]> endedAt(TimelineRow row, long index) {
    return row.getId().isEmpty() || index == 0
        ? Optional.empty()
        : Optional.of(row.toBuilder().setEndIndex(index).build().toByteArray());
  }
}
