package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.ctl.Ctl;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.standby.StandbyGrpc;
import io.balsa.kv.testkit.cluster.Cluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code balsactl upgrade} with one build. {@code NextBuildTest} has two. */
@Timeout(60)
@Tag("slow")
final class UpgradeCommandTest {
  @TempDir private Path dir;

  @Test
  void showsTheVersionsAndFinalizesOnlyIfAllMembersAnswer() {
    try (Cluster cluster = TestClusters.start(dir, 3)) {
      String endpoint = "--endpoints=" + cluster.member(0).clientUrl();
      assertThat(Ctl.expectSuccess("upgrade", "finalize", endpoint).out())
          .contains("already has store version 1");

      cluster.member(2).stop();

      assertThat(Ctl.expectSuccess("upgrade", "status", endpoint).out())
          .containsPattern("m1 +0\\.\\S+ +store version 1")
          .containsPattern("m2 +down")
          .contains("The cluster has store version 1.");
      Ctl.expectFailure("nothing was finalized: the member m2", "upgrade", "finalize", endpoint);
    }
  }

  @Test
  void changesOfASourceWithALaterVersionAreRefusedAndStopNoMember() {
    try (Cluster cluster = TestClusters.start(dir, 1)) {
      var standby = StandbyGrpc.newBlockingStub(cluster.member(0).client().channel());
      for (int version : new int[] {2, 257}) {
        FollowedChanges.Builder changes = FollowedChanges.newBuilder();
        changes.getPositionBuilder().setStoreVersion(version);

        assertThatThrownBy(() -> standby.follow(changes.build()))
            .hasMessageContainingAll("FAILED_PRECONDITION", "finalize the upgrade");
      }
      assertThat(cluster.member(0).isHealthy()).isTrue();
    }
  }
}
