package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.history.HashKv;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Compares the checksums of HashKV with those that etcd 3.7.4 returned for the same history. The file {@code
 * hashkv-3.7.4.txt} contains the history and the checksums.
 */
final class HashKvTest {
  private final KvFixture kv = new KvFixture();

  /** A second state with the same history, which doesn't remove compacted versions. */
  private final KvFixture lazy = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
    lazy.close();
  }

  @Test
  void checksumsEqualThoseOfEtcd() throws IOException {
    int checksums = 0;
    for (String line : lines()) {
      String[] words = line.split(" ");
      if (words[0].equals("hash")) {
        long revision = Long.parseLong(words[1]);
        assertThat(hash(revision)).as(line).isEqualTo(line.split(" = ")[1]);
        assertThat(direct(lazy, revision)).as(line).isEqualTo(direct(kv, revision));
        checksums++;
      } else if (words[0].equals("compact")) {
        kv.compactCompletely(Long.parseLong(words[1]));
        var _ = lazy.compact(Long.parseLong(words[1]));
      } else if (!words[0].equals("defrag")) {
        var _ = kv.apply(command(line));
        var _ = lazy.apply(command(line));
      }
    }
    assertThat(checksums).isGreaterThan(100);
  }

  /** In etcd 3.7.4, the checksum would remain that of revision 0. */
  @Test
  void compactionAtRevisionZeroDoesNotAffectTheCurrentChecksum() {
    kv.put("a", "1");
    String before = hash(0);
    kv.compactCompletely(0);
    assertThat(hash(0)).isEqualTo(before.replace("compacted -1", "compacted 0"));
  }

  /** A checksum before a compaction requires a scan of the complete history. */
  @Test
  void checksumsBeforeCompactionsAreKeptOnlyWhileHashKvIsUsed() {
    kv.put("a", "1");
    kv.compactCompletely(2);
    assertThat(kv.machine.hashBeforeCompaction(2)).isEmpty();
    for (int revision = 3; revision <= 13; revision++) {
      kv.put("a", "1");
      kv.compactCompletely(revision);
    }
    assertThat(kv.machine.hashBeforeCompaction(3)).isPresent();
    assertThat(kv.machine.hashBeforeCompaction(12)).isPresent();
    assertThat(kv.machine.hashBeforeCompaction(13)).isEmpty();
  }

  /** Returns the response of HashKV in the format of the file. */
  private String hash(long revision) {
    return kv.machine
        .hashBeforeCompaction(revision)
        .map(HashKvTest::show)
        .orElseGet(() -> direct(kv, revision));
  }

  private static String direct(KvFixture kv, long revision) {
    try {
      return show(kv.machine.hashKv(revision));
    } catch (KvException e) {
      return e.error().text().replace("etcdserver: ", "");
    }
  }

  private static String show(HashKv hash) {
    return "%08x revision %d compacted %d"
        .formatted(hash.hash(), hash.hashRevision(), hash.compactedRevision());
  }

  private static KvCommand.Builder command(String line) {
    String[] words = line.split(" ");
    return switch (words[0]) {
      case "put" -> KvCommand.newBuilder().setPut(put(words));
      case "delete" -> KvCommand.newBuilder().setDeleteRange(delete(words));
      case "txn" ->
          KvCommand.newBuilder()
              .setTxn(
                  KvFixture.txnRequest(
                      Arrays.stream(line.substring("txn ".length()).split("; "))
                          .map(HashKvTest::operation)
                          .toArray(RequestOp[]::new)));
      case "grant" -> {
        KvCommand.Builder grant = KvCommand.newBuilder();
        grant.getLeaseGrantBuilder().setID(Long.parseLong(words[1])).setTTL(100_000);
        yield grant;
      }
      case "revoke" ->
          KvCommand.newBuilder()
              .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(Long.parseLong(words[1])));
      default -> throw new IllegalArgumentException(line);
    };
  }

  private static RequestOp operation(String text) {
    String[] words = text.split(" ");
    return words[0].equals("put")
        ? RequestOp.newBuilder().setRequestPut(put(words)).build()
        : RequestOp.newBuilder().setRequestDeleteRange(delete(words)).build();
  }

  private static PutRequest.Builder put(String[] words) {
    return KvFixture.putRequest(words[1], words[2])
        .setLease(words.length > 3 ? Long.parseLong(words[3]) : 0);
  }

  private static DeleteRangeRequest.Builder delete(String[] words) {
    return DeleteRangeRequest.newBuilder()
        .setKey(KvFixture.bytes(words[1]))
        .setRangeEnd(KvFixture.bytes(words.length > 2 ? words[2] : ""));
  }

  private static List<String> lines() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/etcd/hashkv-3.7.4.txt")).stream()
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .toList();
  }
}
