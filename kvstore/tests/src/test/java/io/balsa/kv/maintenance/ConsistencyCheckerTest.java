package io.balsa.kv.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.server.AuthClient;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.MemberClient;
import io.balsa.kv.server.MemberEnvironment;
import io.balsa.kv.server.TestClusters;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.state.HiddenKeyBug;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.raft.model.DataCorruptionException;
import io.grpc.Channel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member whose state diverges from the others. */
@Timeout(120)
@Tag("slow")
final class ConsistencyCheckerTest {
  private static final int COMMANDS = 3;

  /** A key that is too long for the version cache, so that each put reads the store, which returns wrong data. */
  private static final String COUNTER = "counter".repeat(50);

  private static final String QUICK = "--corrupt-check-time=50ms";

  @TempDir private Path dir;

  private static MemberEnvironment environment(boolean isFaulty) {
    return new MemberEnvironment() {

      @Override
      public OrderedStore store(Path dir, KvStateConfig config) {
        return isFaulty ? HiddenKeyBug.open(dir, config, COUNTER) : SYSTEM.store(dir, config);
      }
    };
  }

  @Test
  void outvotedMemberStopsAndIsRepairedAtItsNextStart() throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 3);
        KvServer faulty = KvServer.start(cluster.member(0).config(QUICK), environment(true));
        KvServer second = KvServer.start(cluster.member(1).config(QUICK), environment(false));
        KvServer third = KvServer.start(cluster.member(2).config(QUICK), environment(false))) {
      second.ready().get(30, TimeUnit.SECONDS);
      third.ready().get(30, TimeUnit.SECONDS);
      try (MemberClient client = new MemberClient(cluster, 1)) {
        for (int i = 0; i < COMMANDS; i++) {
          client.put(COUNTER, "value" + i);
        }
      }
      assertThatThrownBy(() -> faulty.stopped().get(30, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(DataCorruptionException.class)
          .hasMessageContaining("differs from the majority's");
      faulty.close();
      assertThat(second.stopped()).as("the majority continues").isNotDone();
      assertThat(third.stopped()).isNotDone();

      cluster.member(0).start();
      assertThat(
              DataDirectory.filesIn(cluster.member(0).config().dataDir()).resolve("state.kept-1"))
          .as("the majority may run on older copies")
          .isNotEmptyDirectory();
      try (MemberClient client = new MemberClient(cluster, 0)) {
        assertThat(client.get(COUNTER)).isEqualTo("value" + (COMMANDS - 1));
        assertThat(client.version(COUNTER)).isEqualTo(COMMANDS);
      }
    }
  }

  @Test
  void alarmIsRaisedWhileAuthenticationIsEnabled() throws Exception {
    try (Cluster cluster = TestClusters.stopped(dir, 2);
        KvServer faulty = KvServer.start(cluster.member(0).config(QUICK), environment(true));
        KvServer second =
            KvServer.start(
                cluster.member(1).config("--bcrypt-cost=4", QUICK), environment(false))) {
      faulty.ready().get(30, TimeUnit.SECONDS);
      second.ready().get(30, TimeUnit.SECONDS);
      Channel root = new AuthClient(second.channel()).enableAuth().channel();
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(COUNTER)).build();
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 5_000; i++) {
                  KVGrpc.newBlockingStub(root).put(put);
                }
              })
          .hasMessageContaining(KvError.CORRUPT_CLUSTER.text());
    }
  }

  @Test
  void majorityDecidesWhichStateIsCorrect() {
    assertThat(HashVerdict.of(1, List.of(1, 1, 9), 3)).isEqualTo(HashVerdict.CONFIRMED);
    assertThat(HashVerdict.of(1, List.of(1), 3)).isEqualTo(HashVerdict.UNDECIDED);
    assertThat(HashVerdict.of(1, List.of(1, 9), 3)).isEqualTo(HashVerdict.UNDECIDED);
    assertThat(HashVerdict.of(1, List.of(1, 9, 9), 3)).isEqualTo(HashVerdict.OUTVOTED);
    assertThat(HashVerdict.of(1, List.of(1, 8, 9), 3)).isEqualTo(HashVerdict.NO_MAJORITY);
    assertThat(HashVerdict.of(1, List.of(1, 9), 2)).isEqualTo(HashVerdict.NO_MAJORITY);
    assertThat(HashVerdict.of(1, List.of(9, 9), 2)).as("a learner").isEqualTo(HashVerdict.OUTVOTED);
  }
}
