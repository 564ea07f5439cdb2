package io.balsa.raft.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which report counts if two processes answer under one host's name. */
final class ClusterViewTest {
  @Test
  void strayProcessDoesNotHideTheHostThatFollowsTheLeader() {
    ReplicaReport.Builder ready = metadataReplica().setReady(true);

    assertPreferred(host().addReplicas(ready), host().addReplicas(metadataReplica()));
  }

  @Test
  void withoutLeaderMovedCopyDoesNotHideTheOriginal() {
    assertPreferred(
        host().addReplicas(metadataReplica()),
        host().addReplicas(metadataReplica()).setConfined(true));
  }

  private static void assertPreferred(HostReport.Builder host, HostReport.Builder stray) {
    var answers = List.of(Map.entry("host", host.build()), Map.entry("stray", stray.build()));
    for (var order : List.of(answers, List.of(answers.get(1), answers.get(0)))) {
      ClusterView view = new ClusterView();
      order.forEach(answer -> view.add(answer.getKey(), answer.getValue()));

      assertThat(view.endpoints()).isEqualTo(Map.of("n1", "host"));
      assertThat(view.copies(Metadata.GROUP))
          .extracting(ClusterView.Copy::source)
          .containsExactly(host.build());
    }
  }

  private static HostReport.Builder host() {
    return HostReport.newBuilder().setName("n1");
  }

  private static ReplicaReport.Builder metadataReplica() {
    return ReplicaReport.newBuilder().setGroup(Metadata.GROUP);
  }
}
