package io.balsa.raft.archive;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The bodies of objects: sequences of numbers of 8 bytes, and of byte strings with a length of 4 bytes. */
final class ObjectCodec {
  /** Consecutive entries after {@code previous}, at least one. */
  record SegmentBody(Position previous, List<Entry> entries, Bytes checkpoint) {
    Position last() {
      return Position.of(entries.get(entries.size() - 1));
    }

    /** Returns whether this segment, including its {@code previous} entry, has a different entry at the index of {@code other}. */
    boolean contradicts(Position other) {
      long offset = other.index() - previous.index();
      return offset >= 0
          && offset <= entries.size()
          && other.contradicts(offset == 0 ? previous : Position.of(entries.get((int) offset - 1)));
    }
  }

  /** A snapshot whose parts have the names {@code partPrefix + 0} and so on. */
  record Manifest(SnapshotMeta meta, String partPrefix, long parts, Bytes checkpoint) {}

  private ObjectCodec() {}

  static Bytes encode(TimelineHead head) {
    Timeline timeline = head.timeline();
    Encoder out = new Encoder().put(timeline.id()).put(timeline.history());
    out.put(timeline.parent().orElse("")).put(timeline.branchIndex()).put(head.cluster());
    out.put(head.startMillis()).put(head.end()).put(head.endTerm());
    out.put(head.writer().term()).put(head.writer().nonce());
    return out.put(head.beat()).put(head.provenMillis()).finish();
  }

  static TimelineHead head(ByteBuffer in) {
    Timeline timeline =
        new Timeline(
            text(in), text(in), Optional.of(text(in)).filter(id -> !id.isEmpty()), in.getLong());
    return new TimelineHead(
        timeline,
        in.getLong(),
        in.getLong(),
        point(in),
        in.getLong(),
        new Writer(in.getLong(), in.getLong()),
        in.getLong(),
        in.getLong());
  }

  static Bytes encode(SortedMap<String, Long> beats) {
    Encoder out = new Encoder();
    beats.forEach((timeline, beat) -> out.put(timeline).put(beat));
    return out.finish();
  }

  static SortedMap<String, Long> beats(ByteBuffer in) {
    SortedMap<String, Long> beats = new TreeMap<>();
    while (in.hasRemaining()) {
      beats.put(text(in), in.getLong());
    }
    return beats;
  }

  static Bytes encode(SegmentBody segment) {
    Position previous = segment.previous();
    Encoder out =
        new Encoder().put(previous.term()).put(previous.point()).put(segment.checkpoint());
    for (Entry entry : segment.entries()) {
      out.put(entry.term()).put(entry.kind().code()).put(entry.payload()).put(entry.timeMillis());
    }
    return out.finish();
  }

  static SegmentBody segment(ByteBuffer in) {
    Position previous = new Position(in.getLong(), point(in));
    Bytes checkpoint = bytes(in);
    List<Entry> entries = new ArrayList<>();
    do {
      EntryId id = new EntryId(in.getLong(), previous.index() + 1 + entries.size());
      entries.add(new Entry(id, Entry.Kind.ofCode((int) in.getLong()), bytes(in), in.getLong()));
    } while (in.hasRemaining());
    return new SegmentBody(previous, entries, checkpoint);
  }

  static Bytes encode(Manifest manifest) {
    SnapshotMeta meta = manifest.meta();
    MembershipEntry members = meta.membership();
    Encoder out = new Encoder().put(meta.last().term()).put(meta.index());
    out.put(members.id().term()).put(members.id().index()).put(members.membership().encode());
    out.put(meta.timeMillis()).put(manifest.partPrefix()).put(manifest.parts());
    return out.put(manifest.checkpoint()).finish();
  }

  static Manifest manifest(ByteBuffer in) {
    EntryId last = new EntryId(in.getLong(), in.getLong());
    MembershipEntry members =
        new MembershipEntry(new EntryId(in.getLong(), in.getLong()), Membership.decode(bytes(in)));
    SnapshotMeta meta = new SnapshotMeta(last, members, in.getLong());
    return new Manifest(meta, text(in), in.getLong(), bytes(in));
  }

  private static LogPoint point(ByteBuffer in) {
    return new LogPoint(in.getLong(), in.getLong());
  }

  private static String text(ByteBuffer in) {
    return bytes(in).toUtf8();
  }

  /** Reads a byte string as a copy. With a view, a state machine that keeps one command would keep the whole segment in memory. */
  private static Bytes bytes(ByteBuffer in) {
    int size = in.getInt();
    Bytes bytes = Bytes.copyOf(in.slice(in.position(), size));
    in.position(in.position() + size);
    return bytes;
  }

  private static final class Encoder {
    private ByteBuffer out = ByteBuffer.allocate(256);

    Encoder put(long number) {
      reserve(Long.BYTES).putLong(number);
      return this;
    }

    Encoder put(Bytes bytes) {
      bytes.writeTo(reserve(Integer.BYTES + bytes.size()).putInt(bytes.size()));
      return this;
    }

    Encoder put(String text) {
      return put(Bytes.utf8(text));
    }

    Encoder put(LogPoint point) {
      return put(point.index()).put(point.timeMillis());
    }

    Bytes finish() {
      return Bytes.copyOf(out.flip());
    }

    private ByteBuffer reserve(int size) {
      if (out.remaining() < size) {
        out = ByteBuffer.allocate(2 * out.capacity() + size).put(out.flip());
      }
      return out;
    }
  }
}
