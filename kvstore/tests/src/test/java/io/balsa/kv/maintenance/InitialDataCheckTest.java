package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.server.MemberClient;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.history.HashKv;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.store.RocksSettings;
import io.balsa.kv.state.store.RocksStore;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.kv.state.store.StoreWrites;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("slow")
final class InitialDataCheckTest {

  @Test
  void memberWithOtherDataIsReplacedBeforeItServesRequests(@TempDir Path dir) throws Exception {
    try (Cluster cluster = TestClusters.start(dir, 3);
        MemberClient client = new MemberClient(cluster, 0)) {
      long revision = client.put("key", "right");
      cluster.member(0).stop();
      ServerConfig config = cluster.member(0).config();
      changeLastByte(config, Tables.log(revision, 0));
      cluster.member(0).start("--feature-gates=InitialCorruptCheck=true");
      assertThat(DataDirectory.filesIn(config.dataDir()).resolve("state.kept-1"))
          .as("the majority may run on older copies")
          .isNotEmptyDirectory();
      assertThat(client.get("key")).isEqualTo("right");
    }
  }

  private static void changeLastByte(ServerConfig config, byte[] key) {
    KvStateConfig state = config.state();
    RocksSettings settings =
        new RocksSettings(state.memtableBytes(), state.blockCacheBytes(), Tables.LOG, -1);
    try (RocksStore store =
        RocksStore.open(DataDirectory.filesIn(config.dataDir()).resolve("state"), settings)) {
      byte[] row;
      try (StoreSnapshot snapshot = store.snapshot()) {
        row = Objects.requireNonNull(snapshot.get(key)).clone();
      }
      row[row.length - 1]++;
      StoreWrites change = new StoreWrites();
      change.put(key, row);
      store.write(change);
      store.flush();
    }
  }

  @Test
  void majorityOfComparableMembersDecides() {
    assertVerdict(HashVerdict.UNDECIDED, 3);
    assertVerdict(HashVerdict.CONFIRMED, 3, 1, 1);
    assertVerdict(HashVerdict.CONFIRMED, 3, 1, 2);
    assertVerdict(HashVerdict.OUTVOTED, 3, 2, 2);
    assertVerdict(HashVerdict.NO_MAJORITY, 3, 2, 3);
    assertVerdict(HashVerdict.NO_MAJORITY, 2, 2);
    HashKVResponse compacted = HashKVResponse.newBuilder().setHash(2).setCompactRevision(9).build();
    assertThat(
            InitialDataCheck.compare(new HashKv(1, 10, 5), true, List.of(compacted, compacted), 3))
        .isEqualTo(HashVerdict.UNDECIDED);
  }

  @Test
  void dataThatNoRespondingMemberConfirmsIsRefused() {
    assertVerdict(HashVerdict.NO_MAJORITY, 3, 2);
    assertVerdict(HashVerdict.NO_MAJORITY, 4, 2, 2);
    assertVerdict(HashVerdict.UNDECIDED, 5, 1, 2);
  }

  /** Compares a voter with the hash 1 with voters that have the given hashes. */
  private static void assertVerdict(HashVerdict verdict, int voters, int... hashes) {
    List<HashKVResponse> others =
        Arrays.stream(hashes)
            .mapToObj(
                hash -> HashKVResponse.newBuilder().setHash(hash).setCompactRevision(5).build())
            .toList();
    assertThat(InitialDataCheck.compare(new HashKv(1, 10, 5), true, others, voters))
        .isEqualTo(verdict);
  }
}
