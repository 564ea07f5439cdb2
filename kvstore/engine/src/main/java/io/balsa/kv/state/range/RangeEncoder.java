package io.balsa.kv.state.range;

import static com.google.protobuf.CodedOutputStream.computeBoolSize;
import static com.google.protobuf.CodedOutputStream.computeBytesSize;
import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeTagSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.mvcc.RangeSink;
import io.balsa.kv.state.rows.VersionRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes a range response while the keys are read. Not thread-safe. */
final class RangeEncoder implements RangeSink {
  /** The maximum size of an array for several key-value pairs. A larger pair is written to an array of its own. */
  private static final int ARRAY_BYTES_MAX = 128 << 10;

  private static final int FIRST_ARRAY_BYTES = 512;

  /** Values of at least this size are added to the response without being copied. */
  private static final int SHARED_VALUE_BYTES = 2 << 10;

  private final long revision;
  private final ResultMemory memory;
  private final List<ByteString> parts = new ArrayList<>();
  private byte[] array = new byte[0];
  private CodedOutputStream out = CodedOutputStream.newInstance(array);

  /** The start of the current part in {@link #array}. */
  private int partStart;

  /** The size of the finished parts. */
  private long bytes;

  private long reservedBytes;

  RangeEncoder(long revision, ResultMemory memory) {
    this.revision = revision;
    this.memory = memory;
  }

  /** Reports that the read has visited a row. Throws if the read must not take any longer; see {@link ResultMemory#onRow}. */
  void onRow() {
    memory.onRow();
  }

  /** Adds encoded keys without copying them. */
  void add(ByteString encoded) {
    finishPart();
    reserve(encoded.size());
    parts.add(encoded);
    bytes += encoded.size();
  }

  /** Finishes the current part and returns the number of finished parts. */
  int finishPart() {
    int end = array.length - out.spaceLeft();
    if (end > partStart) {
      parts.add(UnsafeByteOperations.unsafeWrap(array, partStart, end - partStart));
      bytes += end - partStart;
      partStart = end;
    }
    return parts.size();
  }

  /** The size of the response so far. */
  long size() {
    return bytes + array.length - out.spaceLeft() - partStart;
  }

  /** Returns an encoder that starts with the parts from {@code fromPart} on, and reserves none of the response's memory. */
  RangeEncoder fork(int fromPart) {
    RangeEncoder fork = new RangeEncoder(revision, ResultMemory.UNLIMITED);
    parts.subList(fromPart, finishPart()).forEach(fork::add);
    return fork;
  }

  /** Returns a copy of the parts from {@code fromPart} on; null if the copy would exceed {@code copyBytesMax}. */
  @Nullable ByteString copyOf(int fromPart, int copyBytesMax) {
    finishPart();
    List<ByteString> copied = parts.subList(fromPart, parts.size());
    long size = copied.stream().mapToLong(ByteString::size).sum();
    if (size > copyBytesMax) {
      return null;
    }
    byte[] copy = new byte[(int) size];
    int at = 0;
    for (ByteString part : copied) {
      part.copyTo(copy, at);
      at += part.size();
    }
    return UnsafeByteOperations.unsafeWrap(copy);
  }

  @Override
  public void add(KeyValue kv) {
    memory.onValue(kv.getValue().size());
    int size = kv.getSerializedSize();
    try {
      begin(size, 0);
      kv.writeTo(out);
    } catch (IOException e) {
      throw sizeMismatch(e);
    }
  }

  /** Produces the same bytes as encoding a {@link KeyValue} message, which omits empty and zero fields. */
  @Override
  public void add(ByteString key, VersionRow version, ByteString value) {
    memory.onValue(value.size());
    long mod = version.position().revision();
    int size =
        computeBytesSize(KeyValue.KEY_FIELD_NUMBER, key)
            + computeInt64Size(KeyValue.CREATE_REVISION_FIELD_NUMBER, version.create())
            + computeInt64Size(KeyValue.MOD_REVISION_FIELD_NUMBER, mod)
            + computeInt64Size(KeyValue.VERSION_FIELD_NUMBER, version.version());
    if (!value.isEmpty()) {
      size += computeBytesSize(KeyValue.VALUE_FIELD_NUMBER, value);
    }
    if (version.lease() != 0) {
      size += computeInt64Size(KeyValue.LEASE_FIELD_NUMBER, version.lease());
    }
    boolean isShared = value.size() >= SHARED_VALUE_BYTES;
    try {
      begin(size, isShared ? value.size() : 0);
      out.writeBytes(KeyValue.KEY_FIELD_NUMBER, key);
      out.writeInt64(KeyValue.CREATE_REVISION_FIELD_NUMBER, version.create());
      out.writeInt64(KeyValue.MOD_REVISION_FIELD_NUMBER, mod);
      out.writeInt64(KeyValue.VERSION_FIELD_NUMBER, version.version());
      if (isShared) {
        out.writeTag(KeyValue.VALUE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(value.size());
        add(value);
      } else if (!value.isEmpty()) {
        out.writeBytes(KeyValue.VALUE_FIELD_NUMBER, value);
      }
      if (version.lease() != 0) {
        out.writeInt64(KeyValue.LEASE_FIELD_NUMBER, version.lease());
      }
    } catch (IOException e) {
      throw sizeMismatch(e);
    }
  }

  /** Writes the tag and size of a {@link KeyValue}, of which {@code sharedBytes} are added later without a copy. */
  private void begin(int size, int sharedBytes) throws IOException {
    ensureRoom(
        computeTagSize(RangeResponse.KVS_FIELD_NUMBER)
            + computeUInt32SizeNoTag(size)
            + size
            - sharedBytes);
    out.writeTag(RangeResponse.KVS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(size);
  }

  @Override
  public void end(long count, boolean more) {
    try {
      ensureRoom(
          computeBoolSize(RangeResponse.MORE_FIELD_NUMBER, true)
              + computeInt64Size(RangeResponse.COUNT_FIELD_NUMBER, count));
      if (more) {
        out.writeBool(RangeResponse.MORE_FIELD_NUMBER, true);
      }
      if (count != 0) {
        out.writeInt64(RangeResponse.COUNT_FIELD_NUMBER, count);
      }
    } catch (IOException e) {
      throw sizeMismatch(e);
    }
  }

  EncodedRange build() {
    finishPart();
    return new EncodedRange(revision, parts);
  }

  private void ensureRoom(int size) {
    if (out.spaceLeft() >= size) {
      return;
    }
    finishPart();
    reserve(size);
    long preferred = Math.min(ARRAY_BYTES_MAX, Math.max(FIRST_ARRAY_BYTES, bytes));
    array = new byte[(int) Math.max(preferred, size)];
    out = CodedOutputStream.newInstance(array);
    partStart = 0;
  }

  /** Reserves memory for the finished parts and the next one. */
  private void reserve(int nextBytes) {
    memory.reserve(bytes + nextBytes - reservedBytes);
    reservedBytes = bytes + nextBytes;
  }

  private static UncheckedIOException sizeMismatch(IOException e) {
    return new UncheckedIOException("the computed size of a part is too small", e);
  }
}
