package io.balsa.kv.ctl.undo;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.TxnRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/**
 * The writes that the operator confirms. They wait in a temporary file, so that they needn't fit into memory and outlast a
 * compaction. Not thread-safe.
 */
final class UndoPlan implements AutoCloseable {
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;
  private static final Comparator<Slot> ORDER =
      Comparator.comparingLong(Slot::rank).thenComparingLong(Slot::offset);

  private record Slot(long rank, long offset, int size) {}

  private final FileChannel file;
  private final int slotsMax;
  private long size;

  /** @param slotsMax the number of writes that one pass over the file sorts in memory */
  UndoPlan(Path dir, int slotsMax) throws IOException {
    this.slotsMax = slotsMax;
    // On Unix, the file is unlinked at once, so even a killed process leaves no secrets behind.
    file =
        FileChannel.open(
            Files.createTempFile(dir, "balsa-undo-", ""), READ, WRITE, DELETE_ON_CLOSE);
  }

  long size() {
    return size;
  }

  void add(long rank, TxnRequest write) {
    byte[] bytes = write.toByteArray();
    ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + bytes.length);
    try {
      Channels.newOutputStream(file)
          .write(record.putLong(rank).putInt(bytes.length).put(bytes).array());
    } catch (IOException e) {
      throw new CtlException("can't write to the temporary directory: " + e.getMessage());
    }
    size++;
  }

  /** Calls the action for each planned write, sorted by the rank with which it was added. */
  void forEach(Consumer<TxnRequest> action) throws IOException {
    Slot last = new Slot(Long.MIN_VALUE, 0, 0);
    for (long done = 0; done < size; done += slotsMax) {
      for (Slot slot : slotsAfter(last)) {
        action.accept(TxnRequest.parseFrom(read(slot.offset, slot.size)));
        last = slot;
      }
    }
  }

  private List<Slot> slotsAfter(Slot last) throws IOException {
    PriorityQueue<Slot> first = new PriorityQueue<>(ORDER.reversed());
    long offset = 0;
    for (long i = 0; i < size; i++) {
      ByteBuffer header = read(offset, HEADER_BYTES);
      Slot slot = new Slot(header.getLong(), offset + HEADER_BYTES, header.getInt());
      offset = slot.offset + slot.size;
      if (ORDER.compare(slot, last) > 0) {
        first.add(slot);
      }
      if (first.size() > slotsMax) {
        first.remove();
      }
    }
    return first.stream().sorted(ORDER).toList();
  }

  private ByteBuffer read(long offset, int length) throws IOException {
    return ByteBuffer.wrap(Channels.newInputStream(file.position(offset)).readNBytes(length));
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
