package io.balsa.kv.state.store;

import io.balsa.kv.state.store.OrderedReader.Direction;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/** The file of a {@link HeapStore}: a checksum, and then each key and each value with its length. */
record RowsFile(Disk disk, Path dir) {
  /** Creates the directory if necessary. As in RocksDB, the recovered rows are durable. */
  PersistentTree read() {
    try {
      disk.createDirectories(dir);
      disk.force(dir);
      Path file = dir.resolve(HeapStore.FILE);
      return disk.exists(file) ? decode(disk.read(file)) : PersistentTree.EMPTY;
    } catch (IOException e) {
      throw failure(e);
    }
  }

  void write(PersistentTree rows) {
    try {
      disk.replace(dir, HeapStore.FILE, encode(rows));
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private StorageException failure(IOException e) {
    String message = "can't use " + dir + ": " + e;
    return StorageException.isShortage(e)
        ? new StorageException.Retryable(message, e)
        : new StorageException(message, e);
  }

  static byte[] encode(PersistentTree rows) {
    List<byte[]> fields = new ArrayList<>();
    try (StoreCursor cursor = rows.cursor(new byte[0], new byte[] {(byte) 0xff}, Direction.UP)) {
      while (cursor.next()) {
        fields.add(cursor.key());
        fields.add(cursor.value());
      }
    }
    ByteBuffer file =
        ByteBuffer.allocate(Math.toIntExact(rows.bytes()) + Integer.BYTES * (1 + fields.size()));
    file.position(Integer.BYTES);
    fields.forEach(field -> file.putInt(field.length).put(field));
    return file.putInt(0, checksum(file.array())).array();
  }

  static boolean isIntact(byte[] file) {
    return file.length >= Integer.BYTES && ByteBuffer.wrap(file).getInt() == checksum(file);
  }

  static PersistentTree decode(byte[] file) {
    if (!isIntact(file)) {
      throw new DataCorruptionException("the state is damaged: checksum mismatch");
    }
    ByteBuffer fields = ByteBuffer.wrap(file).position(Integer.BYTES);
    PersistentTree rows = PersistentTree.EMPTY;
    while (fields.hasRemaining()) {
      rows = rows.put(next(fields), next(fields));
    }
    return rows;
  }

  private static byte[] next(ByteBuffer fields) {
    byte[] field = new byte[fields.getInt()];
    fields.get(field);
    return field;
  }

  private static int checksum(byte[] file) {
    CRC32C crc = new CRC32C();
    crc.update(file, Integer.BYTES, file.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
