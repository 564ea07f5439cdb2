package io.balsa.kv.state.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.balsa.kv.state.rows.HistoryPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The links of consecutive events, in three to five bytes each without their keys. Not thread-safe.
 *
 * <pre>
 * +-----------+-------------------------------+-------+--------------------------+-----------+--------------
 * | flags (1) | revisions since the last link | [sub] | [revisions since `prev`] | [its sub] | [size, key]
 * +-----------+-------------------------------+-------+--------------------------+-----------+--------------
 *               numbers as varints; the flags tell which of the optional ones aren't 0 or missing
 * </pre>
 */
final class EventLinkChunk {
  private static final int BYTES = 4 << 10;
  private static final int LINK_BYTES_MAX = 1 + 5 * 10;

  private static final int IS_DELETE = 1;
  private static final int IS_INDEXED = 2;
  private static final int HAS_SUB = 4;
  private static final int HAS_PREV = 8;
  private static final int HAS_PREV_SUB = 16;

  private final byte[] encoded;
  private final CodedOutputStream out;
  private HistoryPosition last = HistoryPosition.NONE;

  /** Creates a chunk with its first link. */
  EventLinkChunk(EventLink first) {
    this.encoded = new byte[Math.max(BYTES, bytesMaxOf(first))];
    this.out = CodedOutputStream.newInstance(encoded);
    add(first);
  }

  private static int bytesMaxOf(EventLink link) {
    ByteString key = link.indexedKey();
    return LINK_BYTES_MAX + (key == null ? 0 : key.size());
  }

  boolean hasRoomFor(EventLink link) {
    return out.spaceLeft() >= bytesMaxOf(link);
  }

  int memoryBytes() {
    return encoded.length;
  }

  /** The position of the last link. */
  HistoryPosition last() {
    return last;
  }

  /** Adds a link, which must come after all others. The chunk must have room for it. */
  void add(EventLink link) {
    HistoryPosition position = link.position();
    HistoryPosition prev = link.prev();
    try {
      out.writeRawByte(flagsOf(link));
      out.writeUInt64NoTag(position.revision() - last.revision());
      if (position.sub() != 0) {
        out.writeUInt32NoTag(position.sub());
      }
      if (!prev.isNone()) {
        out.writeUInt64NoTag(position.revision() - prev.revision());
      }
      if (prev.sub() != 0) {
        out.writeUInt32NoTag(prev.sub());
      }
      if (link.indexedKey() != null) {
        out.writeBytesNoTag(link.indexedKey());
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the chunk is full", e);
    }
    last = position;
  }

  private static int flagsOf(EventLink link) {
    return (link.isDelete() ? IS_DELETE : 0)
        | (link.indexedKey() != null ? IS_INDEXED : 0)
        | (link.position().sub() != 0 ? HAS_SUB : 0)
        | (link.prev().isNone() ? 0 : HAS_PREV)
        | (link.prev().sub() != 0 ? HAS_PREV_SUB : 0);
  }

  List<EventLink> links() {
    CodedInputStream in = CodedInputStream.newInstance(encoded, 0, out.getTotalBytesWritten());
    List<EventLink> links = new ArrayList<>();
    long revision = 0;
    try {
      while (!in.isAtEnd()) {
        int flags = in.readRawByte();
        revision += in.readUInt64();
        int sub = (flags & HAS_SUB) == 0 ? 0 : in.readUInt32();
        long prevRevision = (flags & HAS_PREV) == 0 ? 0 : revision - in.readUInt64();
        int prevSub = (flags & HAS_PREV_SUB) == 0 ? 0 : in.readUInt32();
        links.add(
            new EventLink(
                new HistoryPosition(revision, sub),
                new HistoryPosition(prevRevision, prevSub),
                (flags & IS_DELETE) != 0,
                (flags & IS_INDEXED) != 0 ? in.readBytes() : null));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the chunk ends within a link", e);
    }
    return links;
  }
}
