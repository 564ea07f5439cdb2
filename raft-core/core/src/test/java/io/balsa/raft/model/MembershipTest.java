package io.balsa.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.invariant.Invariant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class MembershipTest {
  private static SortedSet<NodeId> nodes(String... names) {
    return Arrays.stream(names).map(NodeId::of).collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void membershipSurvivesRoundTrip() {
    Membership all = new Membership(nodes("a", "b"), nodes("b", "c"), nodes("c", "d"), nodes("d"));
    assertThat(Membership.decode(all.encode())).isEqualTo(all);
    assertThat(Membership.decode(Membership.NONE.encode())).isEqualTo(Membership.NONE);
    Membership reachable =
        new Membership(nodes("a"), nodes(), nodes("b"), nodes())
            .withEndpoints(Map.of(NodeId.of("b"), "host:1"));
    assertThat(Membership.decode(reachable.encode())).isEqualTo(reachable);
  }

  @Test
  void prioritiesAndWitnessesSurviveRoundTrip() {
    Membership all =
        Membership.ofVoters(nodes("a", "b", "w"))
            .withPriorities(Map.of(NodeId.of("a"), 7, NodeId.of("left"), 1))
            .withWitnesses(nodes("w", "left"));
    assertThat(Membership.decode(all.encode())).isEqualTo(all);
    assertThat(all.priorities()).containsOnly(Map.entry(NodeId.of("a"), 7));
    assertThat(all.witnesses()).containsExactly(NodeId.of("w"));
  }

  @Test
  void dataOfMembersSurvivesRoundTripAndIsLimited() {
    Map<NodeId, Bytes> members =
        Map.of(NodeId.of("a"), Bytes.utf8("one"), NodeId.of("left"), Bytes.utf8("two"));
    Membership all =
        Membership.ofVoters(nodes("a", "b"))
            .withData(new Membership.Data(new TreeMap<>(members), Bytes.utf8("group")));
    assertThat(Membership.decode(all.encode())).isEqualTo(all);
    assertThat(all.data().members()).containsOnlyKeys(NodeId.of("a"));
    MembershipChange change =
        MembershipChange.keepingMembers(new EntryId(1, 1), all).withData(all.data());
    assertThat(MembershipChange.decode(change.encode())).isEqualTo(change);
    Bytes large = Bytes.wrap(new byte[Membership.Data.BYTES_MAX + 1]);
    assertThatThrownBy(
            () -> new Membership.Data(new TreeMap<>(Map.of(NodeId.of("a"), large)), Bytes.EMPTY))
        .hasMessageContaining("the data of a has 16385 bytes");
  }

  /** A voter is a promotable learner while its disk is replaced. If it didn't count then, the disk of node b couldn't be replaced. */
  @Test
  void promotableLearnerCountsAsDataVoter() {
    Membership replacing =
        new Membership(nodes("a", "w", "x"), nodes(), nodes("b"), nodes("b"))
            .withWitnesses(nodes("w", "x"));
    Membership removed = Membership.ofVoters(nodes("a", "w", "x")).withWitnesses(nodes("w", "x"));
    Membership onlyWitness =
        new Membership(nodes("w"), nodes(), nodes("b"), nodes("b")).withWitnesses(nodes("w"));
    assertThat(replacing.hasEnoughDataVoters()).isTrue();
    assertThat(onlyWitness.hasEnoughDataVoters()).isFalse();
    assertThat(removed.hasEnoughDataVoters()).isFalse();
  }

  @Test
  void addedVoterRemainsVoter() {
    Membership current = Membership.ofVoters(nodes("a", "b"));
    EntryId id = new EntryId(1, 1);
    MembershipChange moved = MembershipChange.adding(id, current, NodeId.of("b"), "b:1");
    assertThat(moved.voters()).isEqualTo(current.voters());
    assertThat(moved.learners()).isEmpty();
    MembershipChange added = MembershipChange.adding(id, current, NodeId.of("c"), "c:1");
    assertThat(added.promotable()).isEqualTo(nodes("c"));
    assertThat(MembershipChange.removing(id, current, NodeId.of("b")).voters())
        .isEqualTo(nodes("a"));
  }

  @Test
  void changeRejectsInvalidPriorities() {
    MembershipChange change = new MembershipChange(Optional.empty(), nodes("a"), nodes(), true);
    assertThatThrownBy(() -> change.withPriorities(Map.of(NodeId.of("a"), 1_001)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("the priority of a must be 0 to 1000, but is 1001");
    assertThatThrownBy(() -> change.withPriorities(Map.of(NodeId.of("b"), 1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("b has a priority, but isn't a member after the change");
  }

  /** A priority of 0 replaces an earlier one, so it must survive when a follower forwards the change. */
  @Test
  void changeSurvivesRoundTrip() {
    MembershipChange change =
        new MembershipChange(Optional.empty(), nodes("a", "b"), nodes("w"), true)
            .withPriorities(Map.of(NodeId.of("a"), 0, NodeId.of("b"), 3))
            .withWitnesses(nodes("w"));
    assertThat(MembershipChange.decode(change.encode())).isEqualTo(change);
  }

  /** The initial membership has the id ZERO, which must not be confused with a change without a check. */
  @Test
  void forwardedChangeStillExpectsTheInitialMembership() {
    Membership initial = Membership.ofVoters(List.of(NodeId.of("a")));
    MembershipChange change = MembershipChange.keepingMembers(EntryId.ZERO, initial);
    assertThat(MembershipChange.decode(change.encode()).expected()).contains(EntryId.ZERO);
  }

  @Test
  void endpointsOfOtherNodesAreDropped() {
    TreeMap<NodeId, String> endpoints =
        new TreeMap<>(Map.of(NodeId.of("a"), "host:1", NodeId.of("left"), "host:2"));
    assertThat(Membership.ofVoters(nodes("a")).withEndpoints(endpoints).endpoints())
        .containsOnlyKeys(NodeId.of("a"));
    MembershipChange change = new MembershipChange(Optional.empty(), nodes("a"), nodes(), true);
    assertThatThrownBy(() -> change.withEndpoints(endpoints))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("left has an endpoint, but isn't a member after the change");
  }

  @Test
  void formatIsStable() {
    Bytes encoded = new Membership(nodes("a"), nodes(), nodes("b")).encode();
    String members = "06" + "00000001000161" + "00000000" + "00000001000162";
    String emptyFields = "00".repeat(5 * Integer.BYTES + Short.BYTES);
    String versions = "00000000" + "00000000" + "ffffffff";
    String directories = "00000000";
    assertThat(HexFormat.of().formatHex(encoded.toByteArray()))
        .isEqualTo(members + emptyFields + versions + directories);
  }

  @Test
  void onlyLearnersCanBePromotable() {
    assertThatThrownBy(() -> new Membership(nodes("a"), nodes(), nodes("b"), nodes("c")))
        .isInstanceOf(Invariant.Violation.class);
    assertThatThrownBy(
            () -> new MembershipChange(Optional.empty(), nodes("a"), nodes("b"), nodes("a"), true))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void newerFormatIsRejected() {
    assertThatThrownBy(() -> Membership.decode(Bytes.wrap(new byte[] {7, 0, 0, 0, 0}, 0, 5)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("version 7");
  }
}
