package io.balsa.kv.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.membership.MembershipRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each character is a member: A to E are connected voters, a to e are down, digits have just connected, P and Q are
 * pending voters, and L is a learner.
 */
final class MemberRulesTest {
  private static final MemberId NEW = new MemberId(999);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://a:1",
        "https://a:1",
        "http://[::1]:2380",
        "http://h:65535",
        "http://1.2.3.4:1",
        "unix://a:1",
        "unixs:///run/a"
      })
  void urlWithHostAndPortIsAccepted(String url) {
    assertThat(MemberUrls.arePeerUrls(List.of(url))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "a:1",
        "http://a",
        "http://a:0",
        "http://a:65536",
        "http://a:1/",
        "http://a:1?b",
        "mailto:a",
        "unix://",
        "unix:///",
        "unix:a",
        "unix://a,b",
        "unix://a%00",
        "http://:1",
        "http://a b:1",
        "http://a:x"
      })
  void invalidPeerUrlIsRejected(String url) {
    assertThat(MemberUrls.arePeerUrls(List.of("http://a:1", url))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "A, true, false",
    "AB, true, true",
    "Ab, false, true",
    "ABC, true, true",
    "ABc, false, true",
    "Abc, false, true",
    "ABCDE, true, true",
    "ABCDe, true, true",
    "ABCde, false, true",
    "A1, false, false",
    "AB1, false, false",
    "ABC1, true, true",
    "ABCD1, true, true",
    "A12, false, false",
    "AP, false, true",
    "ABP, false, true",
    "AcB, false, false"
  })
  void strictCheckKeepsAConnectedMajority(
      String members, boolean canAddVoter, boolean canRemoveLast) {
    MemberRules rules = rules(membership(members + "L"), true);
    assertThat(refusal(() -> rules.add(member(NEW.value()))).isEmpty()).isEqualTo(canAddVoter);
    assertThat(refusal(() -> rules.remove(id(members.charAt(members.length() - 1)))).isEmpty())
        .isEqualTo(canRemoveLast);
    assertThat(refusal(() -> rules.remove(id('L')))).as("learners don't count").isEmpty();
  }

  /** This rule applies even if etcd's strict check of membership changes is disabled. */
  @ParameterizedTest
  @CsvSource({
    "A, false",
    "AP, false",
    "AB, true",
    "ABP, false",
    "ABCP, true",
    "ABCPQ, false",
    "ABCDP, false",
    "ABCDEP, true"
  })
  void removalKeepsWritesOnAMajorityOfTheListedVoters(String members, boolean isAllowed) {
    assertThat(refusal(() -> rules(membership(members), false).remove(id('A'))))
        .isEqualTo(isAllowed ? Optional.empty() : Optional.of(KvError.NOT_ENOUGH_STARTED_MEMBERS));
  }

  @Test
  void removedIdCannotReturn() {
    Membership before = membership("ABc");
    Membership joint = MembershipRules.firstStep(before, rules(before, true).remove(id('c')));
    assertThat(new MemberList(joint).wasRemoved(id('c'))).as("while it still votes").isFalse();
    MemberList after = new MemberList(MembershipRules.leave(joint));
    assertThat(after.wasRemoved(id('c'))).isTrue();

    MemberRules rules = rules(after.membership(), false);
    assertThat(refusal(() -> rules.add(member('c')))).contains(KvError.MEMBER_EXISTS);
  }

  @Test
  void urlsAreUniqueAndLearnersAreLimited() {
    MemberRules rules = rules(membership("ABL"), false);
    Member twin = member('B').toBuilder().setID(NEW.value()).build();
    assertThat(refusal(() -> rules.add(twin))).contains(KvError.PEER_URL_EXISTS);
    assertThat(refusal(() -> rules.update(id('A'), twin.getPeerURLsList())))
        .contains(KvError.PEER_URL_EXISTS);
    assertThat(refusal(() -> rules.update(id('B'), twin.getPeerURLsList()))).isEmpty();
    assertThat(refusal(() -> rules.add(member(NEW.value()).toBuilder().setIsLearner(true).build())))
        .contains(KvError.TOO_MANY_LEARNERS);
  }

  @Test
  void voterIsStartedOnlyAfterItsPromotion() {
    MemberRules rules = rules(membership("AP"), false);
    assertThat(refusal(() -> rules.publish(member('P').toBuilder().setName("p").build(), 0, false)))
        .contains(KvError.LEARNER_NOT_READY);
    assertThat(refusal(() -> rules.promote(id('P')))).contains(KvError.MEMBER_NOT_LEARNER);
  }

  @Test
  void publicationKeepsThePeerUrlsAndIsSkippedIfNothingChanges() {
    Membership before = membership("AB");
    Member flags = member(NEW.value()).toBuilder().setID('A').setName("A").build();
    assertThat(rules(before, true).publish(flags, 0, false)).isEmpty();
    MembershipChange change =
        rules(before, true)
            .publish(flags.toBuilder().setName("renamed").build(), 0, false)
            .orElseThrow();
    assertThat(new MemberList(MembershipRules.firstStep(before, change)).member(id('A')))
        .contains(member('A').toBuilder().setName("renamed").build());
  }

  @Test
  void onlyTheNewestRemovedIdsAreKept() {
    MemberList list = new MemberList(membership("A"));
    List<MemberId> ids = LongStream.rangeClosed(1001, 4000).mapToObj(MemberId::new).toList();
    MemberList after =
        new MemberList(
            list.membership().withData(new Membership.Data(new TreeMap<>(), list.removedAnd(ids))));
    assertThat(after.removed()).hasSize(256).endsWith(new MemberId(4000));
  }

  private static Membership membership(String members) {
    List<Member> all = new ArrayList<>();
    SortedSet<NodeId> voters = new TreeSet<>();
    SortedSet<NodeId> learners = new TreeSet<>();
    SortedSet<NodeId> pending = new TreeSet<>();
    for (char c : members.toCharArray()) {
      boolean isPending = c == 'P' || c == 'Q';
      all.add(member(c).toBuilder().setName(isPending ? "" : String.valueOf(c)).build());
      (isPending || c == 'L' ? learners : voters).add(id(c).toNodeId());
      if (isPending) {
        pending.add(id(c).toNodeId());
      }
    }
    return MemberList.initial(all).withMembers(voters, new TreeSet<>(), learners, pending);
  }

  private static MemberRules rules(Membership membership, boolean strict) {
    return new MemberRules(
        new MemberList(membership),
        new EntryId(1, 1),
        new ClusterService.Rules(strict, 1),
        MemberRulesTest::age);
  }

  private static Member member(long id) {
    return Member.newBuilder().setID(id).addPeerURLs("http://host:" + id).build();
  }

  private static MemberId id(char member) {
    return new MemberId(member);
  }

  private static Optional<KvError> refusal(Supplier<?> request) {
    try {
      var _ = request.get();
      return Optional.empty();
    } catch (KvException e) {
      return Optional.of(e.error());
    }
  }

  private static Optional<Duration> age(MemberId member) {
    char c = (char) member.value();
    if (Character.isDigit(c)) {
      return Optional.of(MemberRules.STABLE_AFTER.minusMillis(1));
    }
    return Character.isUpperCase(c) ? Optional.of(MemberRules.STABLE_AFTER) : Optional.empty();
  }
}
