package io.balsa.kv.server;

import static io.balsa.kv.server.Jetcd.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Cluster;
import io.etcd.jetcd.cluster.Member;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** All calls of jetcd's Cluster API. The added member never starts: {@link MemberChangesTest} tests joining. */
@Timeout(120)
@Tag("slow")
final class JetcdMembersTest {
  /**
   * Uses a single endpoint. jetcd's listMember isn't linearizable and its calls go round-robin, so another member could list the state
   * before the change.
   */
  @Test
  void memberIsAddedUpdatedAndRemoved(@TempDir Path dir) throws Exception {
    try (var members = TestClusters.start(dir, 3);
        Client client = Client.builder().endpoints(members.member(0).clientUrl()).build()) {
      Cluster cluster = client.getClusterClient();
      List<URI> first = List.of(URI.create("http://127.0.0.1:1"));
      Member learner = join(cluster.addMember(first, true)).getMember();
      assertThat(learner.isLearner()).isTrue();
      assertThat(learner.getPeerURIs()).isEqualTo(first);
      assertThatThrownBy(() -> join(cluster.promoteMember(learner.getId())))
          .hasStackTraceContaining(
              "can only promote a learner member which is in sync with leader");

      List<URI> second = List.of(URI.create("http://127.0.0.1:2"));
      join(cluster.updateMember(learner.getId(), second));
      assertThat(join(cluster.listMember()).getMembers())
          .hasSize(4)
          .filteredOn(member -> member.getId() == learner.getId())
          .flatExtracting(Member::getPeerURIs)
          .isEqualTo(second);

      join(cluster.removeMember(learner.getId()));
      assertThat(join(cluster.listMember()).getMembers()).hasSize(3);
      assertThatThrownBy(() -> join(cluster.removeMember(learner.getId())))
          .hasStackTraceContaining("member not found");

      Member voter = join(cluster.addMember(first)).getMember();
      assertThat(join(cluster.listMember()).getMembers())
          .extracting(Member::getId)
          .contains(voter.getId());
      join(cluster.removeMember(voter.getId()));
    }
  }
}
