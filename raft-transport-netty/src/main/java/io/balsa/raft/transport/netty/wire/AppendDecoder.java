package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decodes and validates append requests in any valid protobuf encoding. Not thread-safe. */
final class AppendDecoder {
  private final Bytes body;
  private final CodedInputStream in;

  private AppendDecoder(ByteString wire) {
    body = PayloadBytes.fromWire(wire);
    in = wire.newCodedInput();
  }

  /** Decodes an append request. The decoded entries share the array of {@code wire}. */
  static AppendRequest decode(ByteString wire) throws WireFormatException {
    try {
      return new AppendDecoder(wire).read();
    } catch (IOException e) {
      throw new WireFormatException("an append isn't valid protobuf: " + e.getMessage(), e);
    }
  }

  private AppendRequest read() throws IOException, WireFormatException {
    long term = 0;
    @Nullable EntryId prev = null;
    List<Entry> entries = new ArrayList<>();
    long leaderCommit = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case AppendEncoder.TERM -> term = in.readUInt64();
        case AppendEncoder.PREV -> prev = readEntry().id();
        case AppendEncoder.ENTRIES -> entries.add(readEntry());
        case AppendEncoder.LEADER_COMMIT -> leaderCommit = in.readUInt64();
        default -> skip(tag);
      }
    }
    if (prev == null) {
      throw MessageDecoder.missing("prev");
    }
    MessageDecoder.atLeast0(term, "term");
    checkOrder(term, prev, entries);
    return new AppendRequest(
        term, prev, entries, MessageDecoder.atLeast0(leaderCommit, "leader commit"));
  }

  /** Reads an entry or an entry id. An entry id is encoded like an entry without kind and payload. */
  private Entry readEntry() throws IOException, WireFormatException {
    long term = 0;
    long index = 0;
    int kind = 0;
    long time = 0;
    Bytes payload = Bytes.EMPTY;
    int outerLimit = in.pushLimit(in.readRawVarint32());
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (tag) {
        case AppendEncoder.ENTRY_TERM -> term = in.readUInt64();
        case AppendEncoder.ENTRY_INDEX -> index = in.readUInt64();
        case AppendEncoder.ENTRY_KIND -> kind = in.readUInt32();
        case AppendEncoder.ENTRY_PAYLOAD -> payload = readPayload();
        case AppendEncoder.ENTRY_TIME -> time = in.readUInt64();
        default -> skip(tag);
      }
    }
    in.popLimit(outerLimit);
    EntryId id =
        new EntryId(MessageDecoder.atLeast0(term, "term"), MessageDecoder.atLeast0(index, "index"));
    return MessageDecoder.entry(id, kind, payload, time);
  }

  private Bytes readPayload() throws IOException {
    int size = in.readRawVarint32();
    int from = in.getTotalBytesRead();
    in.skipRawBytes(size);
    return body.slice(from, from + size);
  }

  private void skip(int tag) throws IOException, WireFormatException {
    if (!in.skipField(tag)) {
      throw new WireFormatException("an append request contains an unexpected end-group tag");
    }
  }

  /** Checks that indexes are consecutive and terms don't decrease (paper §5.3). */
  private static void checkOrder(long term, EntryId prev, List<Entry> entries)
      throws WireFormatException {
    EntryId last = prev;
    for (Entry entry : entries) {
      if (entry.index() - 1 != last.index() || entry.term() < last.term()) {
        throw new WireFormatException("the entry " + entry.id() + " can't follow " + last);
      }
      last = entry.id();
    }
    if (last.term() > term) {
      throw new WireFormatException(
          "an append request of term " + term + " contains an id of a later term: " + last);
    }
  }
}
