package io.balsa.raft.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.metadata.Metadata;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord.State;
import io.balsa.raft.server.wire.ClusterWire.HostReport;
import io.balsa.raft.server.wire.ClusterWire.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which report counts if two processes answer under one host's name. */
final class ClusterViewTest {
  private static final long GROUP = 7;
  private static final long OTHER = 8;
  private static final long DELETED = 9;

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
    view.add("new", hostWithMetadata().addReplicas(withLog(GROUP, 9)).setConfined(true).build());
    view.add("old", hostWithMetadata().addReplicas(withLog(GROUP, 5)).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x"))
        .isEqualTo(
            new Recovery.Wait(
                Problem.of(Cause.STALE_DUPLICATE)
                    .withHost("n1")
                    .withEndpoint("old")
                    .withDetail("the one at new may have newer data of x")));
  }

  @Test
  void recoveryNamesBothLossesIfEachProcessIsNewestForAGroup() {
    assertThat(adviceWith(withLog(OTHER, 9), withLog(OTHER, 5)))
        .isEqualTo(
            "two processes answer as n1, and the one at b may have newer data of x. But the one at a may have the newest data of y. Stop the one whose data you give up");
  }

  @Test
  void failedReplicaMayHaveTheNewestData() {
    assertThat(
            adviceWith(
                ReplicaReport.newBuilder().setGroup(OTHER).setFailure("disk full"),
                withLog(OTHER, 5)))
        .contains("But the one at a may have the newest data of y");
  }

  @Test
  void failedReplicaOfTheIgnoredProcessBlocksRecovery() {
    ClusterView view = new ClusterView();
    view.add("a", hostWithMetadata().addReplicas(withLog(GROUP, 5)).build());
    view.add(
        "b",
        hostWithMetadata()
            .addReplicas(ReplicaReport.newBuilder().setGroup(GROUP).setFailure("disk full"))
            .setConfined(true)
            .build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x")).isInstanceOf(Recovery.Wait.class);
  }

  @Test
  void hostThatIsGivenUpIsNoSubstituteForTheIgnoredProcess() {
    ClusterView view = new ClusterView();
    view.add("a", hostWithMetadata().addReplicas(withLog(GROUP, 5)).build());
    view.add("b", hostWithMetadata().addReplicas(withLog(GROUP, 9)).setConfined(true).build());
    view.add("n2", host().setName("n2").addReplicas(withLog(GROUP, 9)).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x"))
        .isInstanceOfSatisfying(
            Recovery.Wait.class,
            wait -> assertThat(wait.reason().toString()).endsWith("Stop the one at a"));
  }

  @Test
  void divergedReplicaIsNoSubstituteForASoundOne() {
    assertThat(adviceWith(withLog(OTHER, 5), withLog(OTHER, 5).setDivergence("other digest")))
        .contains("But the one at a may have the newest data of y");
  }

  @Test
  void logOfAWitnessIsNoDataToGiveUp() {
    assertThat(adviceWith(withLog(OTHER, 9).setWitness(true), withLog(OTHER, 5).setWitness(true)))
        .endsWith("Stop the one at a");
  }

  @Test
  void noGroupIsRecoveredOnAProcessThatMustBeStopped() {
    ClusterView view = new ClusterView();
    view.add(
        "old",
        hostWithMetadata().addReplicas(withLog(GROUP, 5)).addReplicas(withLog(OTHER, 5)).build());
    view.add(
        "new",
        hostWithMetadata()
            .addReplicas(withLog(GROUP, 9))
            .addReplicas(withLog(OTHER, 5))
            .setConfined(true)
            .build());

    assertThat(new Recovery(view, Set.of("n2")).next(OTHER, "y")).isInstanceOf(Recovery.Wait.class);
  }

  @Test
  void deletedGroupOfAStaleCopyDoesNotBlockRecovery() {
    ClusterView view = new ClusterView();
    view.add("host", hostWithMetadata().addReplicas(withLog(GROUP, 9)).build());
    view.add(
        "stale", hostWithMetadata().addReplicas(withLog(DELETED, 5)).setConfined(true).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x")).isInstanceOf(Recovery.Send.class);
  }

  @Test
  void witnessIsNoSubstituteForTheIgnoredProcess() {
    ClusterView view = new ClusterView();
    view.add("new", hostWithMetadata().addReplicas(withLog(GROUP, 9)).setConfined(true).build());
    view.add("old", hostWithMetadata().addReplicas(withLog(GROUP, 5)).build());
    view.add(
        "n2",
        host()
            .setName("n2")
            .addReplicas(withLog(GROUP, 9).setWitness(true).setVotingTerm(1).setVotingIndex(9))
            .build());

    assertThat(new Recovery(view, Set.of()).next(GROUP, "x"))
        .isInstanceOfSatisfying(
            Recovery.Wait.class,
            wait -> assertThat(wait.reason().toString()).endsWith("Stop the one at old"));
  }

  @Test
  void hostWithTwoEndpointsDoesNotBlockRecovery() {
    ClusterView view = new ClusterView();
    view.add("name", hostWithMetadata().addReplicas(withLog(GROUP, 9)).build());
    view.add("address", hostWithMetadata().addReplicas(withLog(GROUP, 9)).build());

    assertThat(new Recovery(view, Set.of("n2")).next(GROUP, "x")).isInstanceOf(Recovery.Send.class);
  }

  /** The limit fails if each group repeats the comparison of all groups. */
  @Test
  @Timeout(15)
  void hostWithTwoEndpointsRecoversThousandsOfGroups() {
    int groups = 2000;
    HostReport.Builder host = host();
    LongStream.rangeClosed(1, groups).forEach(group -> host.addReplicas(withLog(group, 9)));
    ClusterView view = new ClusterView();
    view.add("name", host.build());
    view.add("address", host.build());
    Recovery recovery = new Recovery(view, Set.of("n2"));

    for (long group = 1; group <= groups && !Thread.currentThread().isInterrupted(); group++) {
      assertThat(recovery.next(group, "x")).isInstanceOf(Recovery.Send.class);
    }
  }

  /** Returns the advice if the ignored process at b is newest for x, and the processes also have these replicas. */
  private static String adviceWith(ReplicaReport.Builder atA, ReplicaReport.Builder atB) {
    ClusterView view = new ClusterView();
    view.add("a", hostWithMetadata().addReplicas(withLog(GROUP, 5)).addReplicas(atA).build());
    view.add(
        "b",
        hostWithMetadata()
            .addReplicas(withLog(GROUP, 9))
            .addReplicas(atB)
            .setConfined(true)
            .build());
    return ((Recovery.Wait) new Recovery(view, Set.of("n2")).next(GROUP, "x")).reason().toString();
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

  private static HostReport.Builder hostWithMetadata() {
    HostReport.Builder host = host().addReplicas(metadataReplica());
    host.getMetadataBuilder()
        .addGroups(GroupRecord.newBuilder().setId(GROUP).setName("x").setState(State.LIVE))
        .addGroups(GroupRecord.newBuilder().setId(OTHER).setName("y").setState(State.LIVE))
        .addGroups(GroupRecord.newBuilder().setId(DELETED).setName("z").setState(State.DELETED));
    return host;
  }

  private static ReplicaReport.Builder metadataReplica() {
    return ReplicaReport.newBuilder().setGroup(Metadata.GROUP);
  }
}
