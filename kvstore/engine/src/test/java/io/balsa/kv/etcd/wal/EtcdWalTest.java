package io.balsa.kv.etcd.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalHardState;
import io.balsa.kv.proto.etcd.WalMetadata;
import io.balsa.kv.proto.etcd.WalRecord;
import io.balsa.kv.proto.etcd.WalSnapshot;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdWalTest {
  @TempDir private Path dir;
  private final CRC32C crc = new CRC32C();
  private final List<Path> segments = new ArrayList<>();

  @BeforeEach
  void createLog() throws IOException {
    cut(0);
    snapshot(0, 0);
  }

  @Test
  void laterEntryReplacesSuffixAcrossSegments() throws IOException {
    entries(1, 1, 5);
    state(1, 2);
    cut(6);
    entries(2, 3, 4);
    state(2, 3);
    entries(2, 4, 4);
    Files.createDirectory(dir.resolve("other.wal"));

    EtcdWal wal = EtcdWal.open(dir, 1);
    assertThat(List.of(wal.clusterId(), wal.memberId(), wal.term(), wal.vote(), wal.commit()))
        .containsExactly(-7L, 8L, 2L, 9L, 3L);
    assertThat(wal.idAt(1)).contains(new EntryId(1, 1));
    assertThat(wal.idAt(5)).isEmpty();
    assertThat(read(1)).containsExactly("2@t1", "3@t2", "4@t2");
  }

  @Test
  void skipsSegmentsBeforeTheIndex() throws IOException {
    entries(1, 1, 2);
    cut(3);
    entries(1, 3, 4);
    state(1, 4);
    Files.writeString(segments.get(0), "not a segment");
    assertThat(read(3)).containsExactly("4@t1");
    assertRefused(2, "damaged at offset 0");
  }

  @Test
  void findsVoteInEarlierSegment() throws IOException {
    entries(1, 1, 2);
    state(1, 2);
    cut(3);
    entries(1, 3, 4);
    assertThat(EtcdWal.open(dir, 3).vote()).isEqualTo(9);
  }

  @Test
  void refusesMissingSegments() throws IOException {
    for (int index = 1; index <= 3; index++) {
      entries(1, index, index);
      cut(index + 1);
    }
    Files.delete(segments.get(1));
    assertRefused(0, "checksum mismatch");
    Files.delete(segments.get(0));
    assertRefused(0, "lacks the entries 1 to 2");
  }

  @Test
  void onlyInstalledSnapshotOfLeaderReplacesLog() throws IOException {
    entries(1, 1, 4);
    state(1, 2);
    snapshot(1, 2);
    snapshot(2, 3);
    assertThat(read(1)).containsExactly("2@t1", "3@t1", "4@t1");
    assertThat(EtcdWal.open(dir, 1).snapshotIndex()).isEqualTo(2);

    state(2, 3);
    assertThat(read(3)).isEmpty();
    assertThat(EtcdWal.open(dir, 3).idAt(3)).contains(new EntryId(2, 3));
    assertRefused(1, "lacks the entries 2 to 3");

    snapshot(3, 9);
    entries(3, 10, 10);
    EtcdWal wal = EtcdWal.open(dir, 9);
    assertThat(List.of(wal.snapshotIndex(), wal.term(), wal.vote())).containsExactly(9L, 3L, 0L);
    assertThat(read(9)).containsExactly("10@t3");
  }

  @Test
  void blankSectorIsTornWriteOnlyInTheLastWrite() throws IOException {
    entries(1, 1, 3);
    state(1, 0);
    byte[] bytes = Files.readAllBytes(segments.get(0));
    Arrays.fill(bytes, 1024, 1536, (byte) 0);
    Files.write(segments.get(0), bytes);
    assertThat(read(0)).containsExactly("1@t1");
    entries(1, 4, 4);
    assertRefused(0, "a record that was flushed is incomplete");
  }

  @Test
  void onlyLastSegmentMayEndWithinRecord() throws IOException {
    entries(1, 1, 2);
    Files.write(segments.get(0), Arrays.copyOf(Files.readAllBytes(segments.get(0)), 1024));
    assertThat(read(0)).containsExactly("1@t1");
    cut(3);
    assertRefused(0, "a record that was flushed is incomplete");
  }

  @Test
  void flippedBitNeverLosesFlushedEntry() throws IOException {
    for (int index = 1; index <= 3; index++) {
      entries(1, index, index);
      state(1, index - 1);
    }
    byte[] intact = Arrays.copyOf(Files.readAllBytes(segments.get(0)), 4096);
    for (int bit = 0; bit < 100 * Byte.SIZE; bit++) {
      byte[] damaged = intact.clone();
      damaged[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      Files.write(segments.get(0), damaged, StandardOpenOption.WRITE);
      try {
        assertThat(read(0)).as("bit %d", bit).containsExactly("1@t1", "2@t1", "3@t1");
      } catch (WalException refusal) {
        assertThat(refusal).hasMessageContaining("etcd's log");
      }
    }
  }

  private List<String> read(long after) throws IOException {
    List<String> ids = new ArrayList<>();
    EtcdWal.open(dir, after)
        .read(after, entry -> ids.add(entry.getIndex() + "@t" + entry.getTerm()));
    return ids;
  }

  private void assertRefused(long after, String problem) {
    assertThatThrownBy(() -> read(after))
        .isInstanceOf(WalException.class)
        .hasMessageContaining(problem);
  }

  private void cut(long index) throws IOException {
    segments.add(
        Files.createFile(dir.resolve("%016x-%016x.wal".formatted(segments.size(), index))));
    append(WalRecord.Type.CHECKSUM, WalMetadata.newBuilder());
    append(WalRecord.Type.METADATA, WalMetadata.newBuilder().setClusterId(-7).setMemberId(8));
  }

  private void entries(long term, long first, long last) throws IOException {
    ByteString data = ByteString.copyFromUtf8("x".repeat(800));
    for (long index = first; index <= last; index++) {
      append(
          WalRecord.Type.ENTRY, WalEntry.newBuilder().setTerm(term).setIndex(index).setData(data));
    }
  }

  private void state(long term, long commit) throws IOException {
    append(
        WalRecord.Type.HARD_STATE,
        WalHardState.newBuilder().setTerm(term).setVote(9).setCommit(commit));
  }

  private void snapshot(long term, long index) throws IOException {
    append(WalRecord.Type.SNAPSHOT, WalSnapshot.newBuilder().setTerm(term).setIndex(index));
  }

  private void append(WalRecord.Type type, Message.Builder content) throws IOException {
    ByteString data = content.build().toByteString();
    crc.update(data.toByteArray());
    byte[] record =
        WalRecord.newBuilder()
            .setType(type)
            .setCrc((int) crc.getValue())
            .setData(data)
            .build()
            .toByteArray();
    int padding = -record.length & 7;
    ByteBuffer frame =
        ByteBuffer.allocate(Long.BYTES + record.length + padding).order(ByteOrder.LITTLE_ENDIAN);
    frame.putLong(record.length | (padding == 0 ? 0 : (0x80L + padding) << 56)).put(record);
    Files.write(segments.get(segments.size() - 1), frame.array(), StandardOpenOption.APPEND);
  }
}
