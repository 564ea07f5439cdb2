package io.balsa.kv.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.etcd.EtcdSchema.RevisionKey;
import io.balsa.kv.etcd.bbolt.BboltChecker;
import io.balsa.kv.etcd.bbolt.BboltChecker.Content;
import io.balsa.kv.etcd.bbolt.BboltEncoder;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.proto.AlarmMember;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.User;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.etcd.Lease;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.history.PublishedState;
import io.balsa.kv.state.range.RangeCache;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.VersionCache;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the content of a file that is exported in etcd's format. {@code SnapshotExchangeTest} restores such a file with etcd. */
final class EtcdExportTest {
  private static final byte[] NONE = {};

  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  /** The checksum of HashKV covers the whole bucket, as long as nothing after the compacted revision is included. */
  @Test
  void historyHasTheChecksumOfHashKv() throws IOException {
    Random random = new Random(7);
    var _ = kv.grant(5, 100);
    for (int i = 0; i < 3000; i++) {
      String key = "key" + random.nextInt(50);
      var _ =
          random.nextInt(4) == 0
              ? kv.delete(key)
              : kv.put(key, "v".repeat(random.nextInt(300)), random.nextInt(2) * 5L);
    }
    assertThat(checksum(Long.MAX_VALUE, true)).isEqualTo(kv.machine.hashKv(0).hash());
    long compacted = kv.revision() - 100;
    kv.compactCompletely(compacted);
    assertThat(checksum(compacted, false)).isEqualTo(kv.machine.hashKv(compacted).hash());
  }

  private int checksum(long throughRevision, boolean withDeletions) throws IOException {
    CRC32C crc = new CRC32C();
    crc.update("key".getBytes(StandardCharsets.US_ASCII));
    export()
        .entries("key")
        .forEach((key, value) -> {
          RevisionKey revision = RevisionKey.decode(key.array());
          if (revision.revision() <= throughRevision && (withDeletions || !revision.isDelete())) {
            crc.update(key.array());
            crc.update(value);
          }
        });
    return (int) crc.getValue();
  }

  @Test
  void fileContainsEverythingThatEtcdRestores() throws IOException {
    List<Object> results =
        List.of(
            kv.grant(Long.MAX_VALUE, 77),
            kv.put("a", "1", Long.MAX_VALUE),
            kv.delete("a"),
            kv.compact(2),
            kv.apply(userAdd("ann")),
            kv.apply(userAdd("Zoe")),
            kv.apply(KvCommand.newBuilder().setAlarm(raise(-2, AlarmType.NOSPACE))));
    assertThat(results).doesNotHaveAnyElementsOfTypes(KvError.class);

    Content file = export();
    assertThat(file.buckets().keySet())
        .containsExactly(
            "alarm",
            "auth",
            "authRoles",
            "authUsers",
            "cluster",
            "key",
            "lease",
            "members",
            "members_removed",
            "meta");

    checkEvents(file);
    assertThat(Lease.parseFrom(value(file, "lease", number(Long.MAX_VALUE))))
        .isEqualTo(Lease.newBuilder().setID(Long.MAX_VALUE).setTTL(77).build());
    assertThat(texts(file, "authUsers")).containsExactly("Zoe", "ann");
    assertThat(User.parseFrom(value(file, "authUsers", "ann")).getPassword().toStringUtf8())
        .isEqualTo("hash of ann");
    assertThat(value(file, "auth", "authRevision")).isEqualTo(number(3));
    assertThat(file.entries("alarm").keySet())
        .containsExactly(
            ByteBuffer.wrap(
                AlarmMember.newBuilder()
                    .setMemberID(-2)
                    .setAlarm(AlarmType.NOSPACE)
                    .build()
                    .toByteArray()));
    assertThat(texts(file, "members")).containsExactly("a", "fffffffffffffffe");
    assertThat(value(file, "members", "fffffffffffffffe"))
        .asString()
        .contains("\"id\":18446744073709551614", "\"isLearner\":true", "\"peerURLs\":[\"http://p");

    assertThat(value(file, "meta", "consistent_index"))
        .isEqualTo(number(kv.machine.lastApplied().index()));
    assertThat(value(file, "meta", "term")).isEqualTo(number(kv.term));
    assertThat(value(file, "meta", "scheduledCompactRev"))
        .isEqualTo(new RevisionKey(2, 0, false).encode());
    assertThat(file.entries("meta")).doesNotContainKey(text("finishedCompactRev"));
    kv.compactCompletely(3);
    assertThat(value(export(), "meta", "finishedCompactRev"))
        .isEqualTo(new RevisionKey(3, 0, false).encode());
  }

  /** Checks that the file contains the put and the deletion of the same key, at revisions 2 and 3. */
  private static void checkEvents(Content file) throws IOException {
    List<ByteBuffer> events = List.copyOf(file.entries("key").keySet());
    assertThat(events)
        .extracting(key -> RevisionKey.decode(key.array()))
        .containsExactly(new RevisionKey(2, 0, false), new RevisionKey(3, 0, true));
    assertThat(KeyValue.parseFrom(value(file, "key", events.get(0).array())))
        .isEqualTo(
            KeyValue.newBuilder()
                .setKey(KvFixture.bytes("a"))
                .setValue(KvFixture.bytes("1"))
                .setCreateRevision(2)
                .setModRevision(2)
                .setVersion(1)
                .setLease(Long.MAX_VALUE)
                .build());
    assertThat(KeyValue.parseFrom(value(file, "key", events.get(1).array())))
        .isEqualTo(KeyValue.newBuilder().setKey(KvFixture.bytes("a")).build());
  }

  /** A restore can raise the revision without a compaction. */
  @Test
  void raisedRevisionIsMarked() throws IOException {
    var _ = kv.put("a", "1");
    PublishedState raised =
        new PublishedState(
            kv.store.snapshot(),
            new AppliedStateRow(1, kv.machine.lastApplied(), 1000, -1, 0, 0),
            kv.machine.auth(),
            new VersionCache(0, 0),
            new RangeCache(1024, 1, 1));
    try {
      Map<ByteBuffer, byte[]> events = export(raised).entries("key");
      assertThat(events).hasSize(2);
      assertThat(events.get(ByteBuffer.wrap(new RevisionKey(1000, 0, false).encode()))).isEmpty();
    } finally {
      raised.snapshot().close();
    }
  }

  private Content export() throws IOException {
    PublishedState now = kv.machine.retain();
    try {
      return export(now);
    } finally {
      now.snapshot().close();
    }
  }

  private static Content export(PublishedState state) throws IOException {
    BboltEncoder encoder =
        BboltEncoder.measure(
            EtcdExport.buckets(
                state,
                List.of(
                    member(0xa).addClientURLs("http://c:2379").build(),
                    member(-2).setIsLearner(true).build()),
                DataOrigin.UNDATED),
            () -> {});
    try (InputStream in = encoder.open()) {
      return BboltChecker.check(in.readAllBytes());
    }
  }

  private static AlarmRequest raise(long member, AlarmType type) {
    return AlarmRequest.newBuilder()
        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
        .setMemberID(member)
        .setAlarm(type)
        .build();
  }

  private static KvCommand.Builder userAdd(String name) {
    return KvCommand.newBuilder()
        .setUserAdd(
            AuthUserAddRequest.newBuilder().setName(name).setHashedPassword("hash of " + name));
  }

  private static Member.Builder member(long id) {
    return Member.newBuilder().setID(id).setName("m").addPeerURLs("http://p:2380");
  }

  private static List<String> texts(Content file, String bucket) {
    List<String> texts = new ArrayList<>();
    file.entries(bucket)
        .keySet()
        .forEach(key -> texts.add(new String(key.array(), StandardCharsets.UTF_8)));
    return texts;
  }

  private static ByteBuffer text(String key) {
    return ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8));
  }

  private static byte[] value(Content file, String bucket, String key) {
    return value(file, bucket, text(key).array());
  }

  private static byte[] value(Content file, String bucket, byte[] key) {
    return file.entries(bucket).getOrDefault(ByteBuffer.wrap(key), NONE);
  }

  private static byte[] number(long value) {
    return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
  }
}
