package io.balsa.kv.etcd.wal;

import io.balsa.kv.etcd.EtcdDatabase.Receiver;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalHardState;
import io.balsa.kv.proto.etcd.WalMetadata;
import io.balsa.kv.proto.etcd.WalRecord;
import io.balsa.kv.proto.etcd.WalSnapshot;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The write-ahead log of a stopped member of etcd 3.4 to 3.7. Reads the files in bounded memory, never changes them, and
 * keeps none open. Not thread-safe.
 */
public final class EtcdWal {
  /** The name of a segment file: a sequence number, and the index that followed the last entry when the segment was created. */
  private static final Pattern SEGMENT_NAME = Pattern.compile("[0-9a-f]{16}-[0-9a-f]{16}\\.wal");

  private final Path directory;
  private final List<Path> segments;
  private final LogOutline outline = new LogOutline();
  private WalMetadata metadata = WalMetadata.getDefaultInstance();
  private WalHardState state = WalHardState.getDefaultInstance();

  private EtcdWal(Path directory, List<Path> segments) throws IOException {
    this.directory = directory;
    this.segments = segments;
    SegmentReader.read(segments, this::add);
  }

  /**
   * Verifies the log.
   *
   * @param fromIndex the lowest index of interest; segments that end before it are skipped
   * @throws WalException if the log is missing or damaged. A write that a crash has interrupted is no damage
   */
  public static EtcdWal open(Path directory, long fromIndex) throws IOException {
    List<Path> segments;
    try (Stream<Path> files = Files.list(directory)) {
      segments = files.filter(file -> SEGMENT_NAME.matcher(name(file)).matches()).sorted().toList();
    }
    if (segments.isEmpty()) {
      throw new WalException(directory, "contains no segment");
    }
    int first = segments.size() - 1;
    while (first > 0
        && HexFormat.fromHexDigitsToLong(name(segments.get(first)), 17, 33) > fromIndex) {
      first--;
    }
    EtcdWal wal = new EtcdWal(directory, segments.subList(first, segments.size()));
    if (first > 0 && (wal.state.getTerm() == 0 || wal.idAt(fromIndex).isEmpty())) {
      wal = new EtcdWal(directory, segments);
    }
    if (wal.memberId() == 0) {
      throw new WalException(directory, "doesn't name its member");
    }
    if (wal.commit() > wal.lastIndex()) {
      throw wal.missing(wal.lastIndex() + 1, wal.commit());
    }
    return wal;
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  private void add(WalRecord record) throws IOException {
    switch (record.getType()) {
      case METADATA -> {
        WalMetadata next = WalMetadata.parseFrom(record.getData());
        if (memberId() != 0 && !next.equals(metadata)) {
          throw new WalException(directory, "contains records of different members");
        }
        metadata = next;
      }
      case ENTRY -> {
        WalEntry entry = Payloads.parse(WalEntry.parser(), record.getData());
        if (entry.getTerm() == 0 || entry.getType() == WalEntry.Type.UNRECOGNIZED) {
          throw new WalException(entry, "has an invalid term or an unknown type");
        }
        outline.addEntry(id(entry.getTerm(), entry.getIndex()));
      }
      case HARD_STATE -> {
        WalHardState next = WalHardState.parseFrom(record.getData());
        // This also detects a damaged record type, which the checksum doesn't cover: an entry would
        // decode as a hard state of term 0.
        if (next.getTerm() < Math.max(1, state.getTerm())) {
          throw new WalException(directory, "contains a term that decreases");
        }
        state = next;
      }
      case SNAPSHOT -> {
        WalSnapshot snapshot = WalSnapshot.parseFrom(record.getData());
        outline.addSnapshot(id(snapshot.getTerm(), snapshot.getIndex()));
      }
      case CHECKSUM -> {}
      case UNKNOWN, UNRECOGNIZED ->
          throw new WalException(
              directory, "contains a record of the unknown type " + record.getTypeValue());
    }
    outline.commit(state.getCommit());
  }

  private EntryId id(long term, long index) throws WalException {
    if (term < 0 || index < 0) {
      throw new WalException(directory, "contains an invalid term or index");
    }
    return new EntryId(term, index);
  }

  public long clusterId() {
    return metadata.getClusterId();
  }

  public long memberId() {
    return metadata.getMemberId();
  }

  /** The current term. A torn write can have saved the entries of a new term without the hard state. */
  public long term() {
    return Math.max(state.getTerm(), idAt(lastIndex()).map(EntryId::term).orElse(0L));
  }

  /** The member that received this member's vote in the current term; 0 for none. */
  public long vote() {
    return term() == state.getTerm() ? state.getVote() : 0;
  }

  /** An index that is known to be committed. It can be lower than the database's. */
  public long commit() {
    return state.getCommit();
  }

  public long lastIndex() {
    return outline.lastIndex();
  }

  /** The index of the newest snapshot in the segments that were read; 0 for none. */
  public long snapshotIndex() {
    return outline.snapshotIndex();
  }

  /** Returns the id of an entry or of the newest snapshot; empty if the log doesn't contain the index. */
  public Optional<EntryId> idAt(long index) {
    return outline.idAt(index);
  }

  /**
   * Reads the entries after an index in ascending order, committed or not, without those that were replaced.
   *
   * @throws WalException if the log begins later
   */
  public void read(long afterIndex, Receiver<WalEntry> receiver) throws IOException {
    if (afterIndex >= lastIndex()) {
      return;
    }
    if (afterIndex + 1 < outline.firstIndex()) {
      throw missing(afterIndex + 1, outline.firstIndex() - 1);
    }
    AtomicLong ordinal = new AtomicLong();
    SegmentReader.read(
        segments,
        record -> {
          if (record.getType() == WalRecord.Type.ENTRY) {
            WalEntry entry = Payloads.parse(WalEntry.parser(), record.getData());
            if (outline.contains(entry.getIndex(), ordinal.getAndIncrement())
                && entry.getIndex() > afterIndex) {
              receiver.accept(entry);
            }
          }
        });
  }

  private WalException missing(long from, long through) {
    return new WalException(directory, "lacks the entries " + from + " to " + through);
  }
}
