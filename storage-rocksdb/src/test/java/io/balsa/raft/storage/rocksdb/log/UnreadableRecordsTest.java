package io.balsa.raft.storage.rocksdb.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Invalid records are refused before RocksDB opens the database. RocksDB itself reports an error for these files, or ignores their end.
 */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@Tag("slow")
final class UnreadableRecordsTest {
  private static final GroupId GROUP = GroupId.of(0);

  /** Announces compressed records, which Balsa never writes. */
  private static final int COMPRESSION_TYPE = 9;

  private static final int FULL_TYPE = 1;
  private static final int PAYLOAD_BYTES = 100;

  @TempDir private Path temporary;

  @Test
  void recordLongerThanItsBlockIsRejected() throws Exception {
    assertRejectedAtEndOfEachFile(record(FULL_TYPE, 0xffff));
  }

  @Test
  void unsupportedRecordIsRejected() throws Exception {
    assertRejectedAtEndOfEachFile(record(COMPRESSION_TYPE, PAYLOAD_BYTES));
  }

  /** Appends the record to the write-ahead log, then to the MANIFEST. */
  private void assertRejectedAtEndOfEachFile(byte[] record) throws Exception {
    Path log = write();
    for (Path file : List.of(newest(log, "*.log"), newest(log, "MANIFEST-*"))) {
      byte[] whole = Files.readAllBytes(file);
      Files.write(file, record, StandardOpenOption.APPEND);
      assertRefused(log, file + " is damaged: the record at offset " + whole.length);
      Files.write(file, whole);
    }
    assertSound(log);
  }

  /** A record with a valid checksum, whatever else its header says. */
  private static byte[] record(int type, int size) {
    byte[] payload = new byte[PAYLOAD_BYTES];
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(payload);
    int value = (int) crc.getValue();
    return ByteBuffer.allocate(7 + payload.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(((value >>> 15) | (value << 17)) + 0xa282ead8)
        .putShort((short) size)
        .put((byte) type)
        .put(payload)
        .array();
  }

  private static void assertRefused(Path log, String message) {
    assertThatThrownBy(() -> RocksLogStore.at(log))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(message);
  }

  private static void assertSound(Path log) {
    try (RocksLogStore store = RocksLogStore.at(log)) {
      assertThat(store.open(GROUP).lastIndex()).isEqualTo(3);
    }
  }

  private Path write() {
    Path log = temporary.resolve("log");
    try (RocksLogStore store = RocksLogStore.at(log)) {
      var _ = store.open(GROUP);
      for (int i = 1; i <= 3; i++) {
        Entry entry = Entry.command(new EntryId(1, i), Bytes.utf8("entry " + i));
        store.persist(
            List.of(
                new PersistBatch(GROUP, i, Optional.empty(), Optional.empty(), List.of(entry))));
      }
    }
    return log;
  }

  private static Path newest(Path log, String pattern) throws IOException {
    List<Path> found = new ArrayList<>();
    try (var files = Files.newDirectoryStream(log, pattern)) {
      files.forEach(found::add);
    }
    return Collections.max(found);
  }
}
