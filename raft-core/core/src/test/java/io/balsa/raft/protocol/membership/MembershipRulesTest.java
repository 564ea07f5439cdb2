package io.balsa.raft.protocol.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import java.util.Arrays;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class MembershipRulesTest {
  private static SortedSet<NodeId> nodes(String... names) {
    return Arrays.stream(names).map(NodeId::of).collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void promotionGoesThroughJointMembership() {
    Membership current = new Membership(nodes("a"), nodes(), nodes("b", "c", "d"), nodes("b", "c"));
    Membership joint = MembershipRules.promote(current, nodes("b"));
    assertThat(joint)
        .isEqualTo(new Membership(nodes("a", "b"), nodes("a"), nodes("c", "d"), nodes("c")));
    assertThat(MembershipRules.leave(joint))
        .as("c is still promotable")
        .isEqualTo(new Membership(nodes("a", "b"), nodes(), nodes("c", "d"), nodes("c")));
  }

  @Test
  void membersKeepTheirEndpointsUntilTheyLeave() {
    Membership current =
        Membership.ofVoters(nodes("a", "b")).withEndpoints(endpoints("a", "1", "b", "2"));
    MembershipChange change =
        new MembershipChange(Optional.empty(), nodes("b", "c"), nodes("d"), false)
            .withEndpoints(endpoints("b", "3", "c", "4"));
    Membership joint = MembershipRules.firstStep(current, change);
    assertThat(joint.endpoints()).isEqualTo(endpoints("a", "1", "b", "3", "c", "4"));
    assertThat(MembershipRules.promote(joint, nodes("d")).endpoints())
        .isEqualTo(endpoints("b", "3", "c", "4"));
    assertThat(MembershipRules.leave(joint).endpoints()).isEqualTo(endpoints("b", "3", "c", "4"));
  }

  private static SortedMap<NodeId, String> endpoints(String... namesAndEndpoints) {
    SortedMap<NodeId, String> endpoints = new TreeMap<>();
    for (int i = 0; i < namesAndEndpoints.length; i += 2) {
      endpoints.put(NodeId.of(namesAndEndpoints[i]), namesAndEndpoints[i + 1]);
    }
    return endpoints;
  }

  @Test
  void changeReplacesPromotableLearners() {
    Membership current = new Membership(nodes("a", "b"), nodes(), nodes("c", "d"), nodes("c"));
    MembershipChange change =
        new MembershipChange(
            Optional.empty(), nodes("a"), nodes("b", "c", "d"), nodes("b", "d"), true);
    assertThat(MembershipRules.firstStep(current, change))
        .as("b is promotable although it votes until the joint configuration is left")
        .isEqualTo(
            new Membership(nodes("a"), nodes("a", "b"), nodes("b", "c", "d"), nodes("b", "d")));
  }
}
