package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.etcd.EtcdDatabase;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.etcd.bbolt.BboltFile;
import io.balsa.kv.etcd.wal.EntryTranslator;
import io.balsa.kv.etcd.wal.EtcdWal;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.raft.model.Entry;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.test.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the translation of the log with the etcd on the PATH. {@code -Dreplay.rounds} and {@code -Dsim.first} vary the run. */
@Tag("slow")
class EtcdLogReplayTest {
  private static final int ROUNDS = Integer.getInteger("replay.rounds", 1);
  private static final int REQUESTS_PER_ROUND = 150;

  @AutoClose private final ThreadRuntime runtime = new ThreadRuntime();
  @TempDir private Path dir;

  @Test
  void oldDatabaseAndLaterLogEqualLaterDatabase() throws IOException {
    Prerequisite.ETCD.assume(Programs.onPath("etcd").isPresent());
    // Use JWTs, so that requests can be outdated: unlike a simple token, a JWT keeps the auth
    // revision at which it was issued.
    String jwt =
        "--auth-token=jwt,sign-method=HS256,priv-key="
            + Files.writeString(dir.resolve("key"), "k".repeat(32));
    List<String> flags =
        List.of(jwt, "--bcrypt-cost=4", "--heartbeat-interval=10", "--election-timeout=100");
    try (Cluster cluster = Cluster.of(ServerProgram.etcd()).size(1).flags(flags).start()) {
      ClusterMember etcd = cluster.member(0);
      var writes =
          new RandomEtcdWrites(new Random(Long.getLong("sim.first", 1)), etcd.client().channel());
      Path older = writes.saveDatabase(dir.resolve("0.db"));
      writes.setUpUsers();
      for (int round = 1; round <= ROUNDS; round++) {
        int hash = writes.send(REQUESTS_PER_ROUND);
        Path newer = writes.saveDatabase(dir.resolve(round + ".db"));
        try (KvStateMachine replayed = imported(older);
            KvStateMachine expected = imported(newer)) {
          replay(older, etcd.dataDir().resolve("member/wal"), replayed);
          assertThat(contents(replayed))
              .as("round %d", round)
              .zipSatisfy(contents(expected), (own, etcds) -> assertThat(own).isEqualTo(etcds));
          assertThat(replayed.hashKv(0).hash()).isEqualTo(hash);
        }
        older = newer;
      }
    }
  }

  private KvStateMachine imported(Path db) throws IOException {
    Path into = Files.createTempDirectory(dir, "state");
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(db, false)) {
      return snapshot.createState(
          runtime,
          into,
          KvFixture.CONFIG,
          (bytes, total) -> {},
          () -> KvStateMachine.open(into, KvFixture.CONFIG));
    }
  }

  private static void replay(Path db, Path walDir, KvStateMachine state) throws IOException {
    try (BboltFile file = BboltFile.open(db)) {
      EtcdDatabase database = new EtcdDatabase(file);
      long index = database.readApplied().index();
      EtcdWal wal = EtcdWal.open(walDir, index);
      EntryTranslator translator = new EntryTranslator(database, wal.clusterId(), 1);
      wal.read(
          index,
          next -> {
            Entry entry = translator.translate(next);
            if (entry.kind() == Entry.Kind.COMMAND) {
              var _ = state.apply(entry.id(), entry.payload());
            }
          });
    }
  }

  private static List<Object> contents(KvStateMachine state) {
    FollowedAuth.Builder auth = state.auth().toFollowed().toBuilder();
    // Compare only the prefix of each password hash, because etcd 3.4 doesn't log the salt.
    auth.getUsersBuilderList()
        .forEach(row ->
            row.getUserBuilder()
                .setPassword(row.getUser().getPassword().substring(0, "$2a$".length())));
    try (ReadView view = state.view()) {
      return List.of(
          view.range(KeySpan.ALL.range().build()),
          state.hashKv(0),
          state.leases().all(),
          state.alarms().active(),
          auth.build());
    }
  }
}
