package io.balsa.raft.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which report counts if two processes answer under one host's name. */
final class ClusterViewTest {
  private static final long GROUP = 7;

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

  @Test
  void withoutLeaderStaleCopyDoesNotHideTheMovedDirectory() {
    assertPreferred(
        host().addReplicas(withLog(Metadata.GROUP, 9)).setConfined(true),
        host().addReplicas(withLog(Metadata.GROUP, 5)));
  }

  @Test
  void recoveryWaitsIfOnlyTheIgnoredProcessHasTheNewestEntries() {
    ClusterView view = new ClusterView();
    view.add("new", host().addReplicas(withLog(GROUP, 9)).setConfined(true).build());
    view.add("old", host().addReplicas(withLog(GROUP, 5)).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x"))
        .isEqualTo(
            new Recovery.Wait(
                "two processes answer as n1, and the one at new has newer data of x. Stop the one at old"));
  }

  @Test
  void witnessIsNoSubstituteForTheIgnoredProcess() {
    ClusterView view = new ClusterView();
    view.add("new", host().addReplicas(withLog(GROUP, 9)).setConfined(true).build());
    view.add("old", host().addReplicas(withLog(GROUP, 5)).build());
    view.add(
        "n2",
        host()
            .setName("n2")
            .addReplicas(withLog(GROUP, 9).setWitness(true).setVotingTerm(1).setVotingIndex(9))
            .build());

    assertThat(new Recovery(view, Set.of()).next(GROUP, "x"))
        .isInstanceOfSatisfying(
            Recovery.Wait.class, wait -> assertThat(wait.reason()).endsWith("Stop the one at old"));
  }

  @Test
  void hostWithTwoEndpointsDoesNotBlockRecovery() {
    ClusterView view = new ClusterView();
    view.add("name", host().addReplicas(withLog(GROUP, 9)).build());
    view.add("address", host().addReplicas(withLog(GROUP, 9)).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x")).isInstanceOf(Recovery.Send.class);
  }

  private static ReplicaReport.Builder withLog(long group, long lastIndex) {
    Membership members = Membership.ofVoters(Set.of(NodeId.of("n1"), NodeId.of("n2")));
    return ReplicaReport.newBuilder()
        .setGroup(group)
        .setLastTerm(1)
        .setLastIndex(lastIndex)
        .setMembership(Protobuf.wrap(members.encode()));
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
