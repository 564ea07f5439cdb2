package io.balsa.kv.etcd.wal;

import static io.balsa.kv.state.KvFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.auth.Passwords;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.proto.AuthUserAddRequest;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseRevokeRequest;
import io.balsa.kv.proto.Permission;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.etcd.WalEntry;
import io.balsa.kv.proto.etcd.WalRequest;
import io.balsa.kv.proto.etcd.WalV2Request;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthCommandBuilders;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Continues a database with authentication, in which the user ada may read the keys from key0 to key5. */
@Tag("slow")
class EntryTranslatorTest {
  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  @TempDir private Path dir;
  private BboltFile file;
  private KvStateMachine state;
  private EntryTranslator translator;

  @BeforeEach
  void importDatabase() throws IOException {
    Path db = dir.resolve("db");
    try (InputStream in =
        new GZIPInputStream(
            Files.newInputStream(Path.of("src/test/resources/etcd/snapshot-3.4.db.gz")))) {
      Files.copy(in, db);
    }
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(db, false)) {
      Path into = dir.resolve("state");
      state =
          snapshot.createState(
              runtime,
              into,
              KvFixture.CONFIG,
              (bytes, total) -> {},
              () -> KvStateMachine.open(into, KvFixture.CONFIG));
    }
    file = BboltFile.open(db);
    translator = new EntryTranslator(new EtcdDatabase(file), 7, 2);
  }

  @AfterEach
  void close() throws IOException {
    state.close();
    file.close();
  }

  @Test
  void commandsAreAuthorizedByEtcdsRules() throws IOException {
    WalRequest.Builder early = by("ada").setPut(put("w"));
    assertThat(apply(early)).isEqualTo(new KvResult.Failed(KvError.PERMISSION_DENIED));
    assertApplied(grant("w", "x"));
    assertThat(apply(early)).isEqualTo(new KvResult.Failed(KvError.AUTH_OLD_REVISION));
    assertApplied(by("ada").setPut(put("w")));

    assertApplied(by("").setLeaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(1)));
    assertThat(state.leases().lookup(5)).contains(new LeaseRecord(5, 2, 0, 0));
    assertApplied(by("").setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(5)));
    assertApplied(
        by("")
            .setCompaction(
                CompactionRequest.newBuilder().setRevision(state.events().currentRevision())));
  }

  /**
   * The two states must be equal, because a new member replays the whole log instead of receiving a snapshot if etcd's database
   * ends at index 0.
   */
  @Test
  void importWithoutUsersEqualsTheStateOfANewMember() {
    assertThat(AuthState.INITIAL.asImported().settings()).isEqualTo(AuthState.INITIAL.settings());
  }

  @Test
  void allMembersHashPlainPasswordAlike() throws IOException {
    WalEntry entry =
        entry(
            by("root")
                .setUserAdd(AuthUserAddRequest.newBuilder().setName("bob").setPassword("secret")));
    Entry translated = translator.translate(entry);
    assertThat(new EntryTranslator(new EtcdDatabase(file), 7, 2).translate(entry))
        .isEqualTo(translated);
    AuthUserAddRequest user = CommandCodec.decode(translated.payload()).getUserAdd();
    assertThat(user.getPassword()).isEmpty();
    assertThat(
            new Passwords(runtime, 1, 4, 1)
                .matches(
                    new ClientId("", ""), "secret", bytes(user.getHashedPassword()), () -> false)
                .join())
        .isTrue();
  }

  @Test
  void refusesRequestsThatReleasesOfEtcdDecideDifferently() throws IOException {
    long foreign =
        state.leases().all().stream()
            .map(LeaseRecord::id)
            .filter(id -> !state.leases().keys(id, ResultMemory.UNLIMITED).isEmpty())
            .findFirst()
            .orElseThrow();
    WalRequest.Builder outdated =
        by("root").setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(foreign));
    assertApplied(grant("w", "x"));
    assertApplied(by("ada").setLeaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(9)));
    assertApplied(by("ada").setTxn(nested(put("w").setLease(5))));
    assertApplied(by("root").setPut(put("other").setLease(5)));

    for (WalRequest.Builder request :
        List.of(
            outdated,
            grant("z", "a"),
            by("ada").setTxn(nested(put("other"))),
            by("ada").setTxn(nested(put("w").setLease(5))),
            by("ada").setTxn(nested(put("w").setLease(foreign))))) {
      assertThatThrownBy(() -> apply(request)).hasMessageContaining("depends on the release");
    }

    assertApplied(
        by("root")
            .setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)));
    assertApplied(grant("x", "y"));
    assertThatThrownBy(
            () -> apply(by("ada").setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(5))))
        .hasMessageContaining("during an alarm");
  }

  @Test
  void stateHashDependsNeitherOnTranslatedEntriesNorOnSalts() {
    List<Object> hashes = new ArrayList<>();
    for (int member = 1; member <= 2; member++) {
      try (KvFixture converted = new KvFixture()) {
        var user =
            AuthUserAddRequest.newBuilder().setName("bob").setHashedPassword("salt " + member);
        KvStateMachine machine = converted.machine;
        machine.apply(
            new EntryId(2, member),
            CommandCodec.encode(KvCommand.newBuilder().setFromEtcd(true).setUserAdd(user)));
        for (long index : List.of(3L, 1_000_000L)) {
          machine.apply(
              new EntryId(3, index),
              CommandCodec.encode(AuthCommandBuilders.grantRole("bob", "root")));
        }
        hashes.add(machine.stateHashes().latest());
      }
    }
    assertThat(hashes.get(0)).isNotNull().isEqualTo(hashes.get(1));
  }

  @Test
  void acceptsOnlyMetadataOfApiVersion2() throws IOException {
    WalV2Request.Builder request =
        WalV2Request.newBuilder()
            .setMethod(bytes("PUT"))
            .setValue(bytes("{\"name\":\"n1\",\"clientURLs\":[\"u\"]}"));
    WalEntry publication = entry(request.setPath(bytes("/0/members/ffffffffffffffff/attributes")));
    assertThat(translator.translate(publication).kind()).isEqualTo(Entry.Kind.NOOP);
    assertThat(MemberChange.of(publication))
        .contains(new MemberChange(MemberChange.Kind.PUBLISH, -1, "n1", List.of(), List.of("u")));
    assertThatThrownBy(() -> apply(request.setPath(bytes("/1/key"))))
        .hasMessageContaining("API version 2");
    assertThatThrownBy(() -> apply(by("root"))).hasMessageContaining("unknown kind");
  }

  private WalRequest.Builder by(String user) {
    return WalRequest.newBuilder()
        .setHeader(
            WalRequest.Header.newBuilder()
                .setUser(user)
                .setAuthRevision(user.isEmpty() ? 0 : state.auth().revision()));
  }

  private WalRequest.Builder grant(String key, String end) {
    return by("root")
        .setRoleGrantPermission(
            AuthCommandBuilders.grant("reader", Permission.Type.WRITE, key, end)
                .getRoleGrantPermission());
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder().setKey(bytes(key));
  }

  private static TxnRequest.Builder nested(PutRequest.Builder put) {
    TxnRequest.Builder inner =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put));
    return TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner));
  }

  private WalEntry entry(Message.Builder request) {
    return WalEntry.newBuilder()
        .setTerm(2)
        .setIndex(state.lastApplied().index() + 1)
        .setData(request.build().toByteString())
        .build();
  }

  private KvResult apply(Message.Builder request) throws IOException {
    Entry entry = translator.translate(entry(request));
    return state.apply(entry.id(), entry.payload());
  }

  private void assertApplied(WalRequest.Builder request) throws IOException {
    assertThat(apply(request)).isInstanceOf(KvResult.Ok.class);
  }
}
