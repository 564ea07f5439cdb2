package io.balsa.kv.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.start.StartFacts.Answers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The decisions of member a, whose peers are b and c. */
final class StartRulesTest {
  private static final String ALONE = "a=http://a:2380";
  private static final String THREE = ALONE + ",b=http://b:2380,c=http://c:2380";
  private static final InitialCluster FLAGS = InitialCluster.parse(THREE, "etcd-cluster");

  private static final String NEW = "--initial-cluster-state=new";
  private static final String EXISTING = "--initial-cluster-state=existing";
  private static final String REFILL = "--balsa-refill-empty-directory";
  private static final String FORCE = "--force-new-cluster";
  private static final String TOKEN = "--initial-cluster-token=new";

  private static final StartFacts EMPTY = StartFacts.of(new StartFacts.Empty());
  private static final String LOST = "Refuse.*has already been bootstrapped";

  /** The cluster that the flags describe, before and after a has started. */
  private static final MembersResponse WAITING = cluster(FLAGS, "");

  private static final MembersResponse RUNNING = cluster(FLAGS, "a");

  /** Another cluster at the same addresses. */
  private static final MembersResponse RESTORED = cluster(InitialCluster.parse(THREE, "x"), "a");

  static Stream<Arguments> emptyDirectory() {
    MembersResponse oldToken = RESTORED.toBuilder().setTokenHash(7).build();
    MembersResponse ofTwo = WAITING.toBuilder().removeMembers(2).build();
    return Stream.of(
        arguments(NEW, EMPTY, "Ask.*linearizable=false"),
        arguments(NEW, EMPTY.with(local()), "Run.*FOUNDER"),
        arguments(NEW, EMPTY.with(local(WAITING)), "Run.*FOUNDER"),
        arguments(NEW, EMPTY.with(local(WAITING, RUNNING)), LOST),
        arguments(NEW, EMPTY.with(local(RESTORED)), LOST),
        arguments(TOKEN, EMPTY.with(local(RESTORED)), LOST),
        arguments(TOKEN, EMPTY.with(local(oldToken)), "Run.*FOUNDER"),
        arguments(
            NEW, EMPTY.with(new Answers(false, List.of(), true, Duration.ZERO)), "Refuse.*etcd"),
        arguments(FORCE, EMPTY, "Refuse.*contains no member"),
        arguments(REFILL, EMPTY.with(local()), "Run.*FOUNDER"),
        arguments(REFILL, EMPTY.with(local(RESTORED)), "Ask.*linearizable=true"),
        arguments(REFILL, EMPTY.with(current(RESTORED)), "Run.*JOINED"),
        arguments(REFILL, EMPTY.with(current()), "Retry"),
        arguments(EXISTING, EMPTY, "Ask.*linearizable=true"),
        arguments(EXISTING, EMPTY.with(current(WAITING)), "Run.*JOINED"),
        arguments(EXISTING, EMPTY.with(current(RUNNING)), LOST),
        arguments(EXISTING, EMPTY.with(current(ofTwo)), "Refuse.*member count is unequal"),
        arguments(EXISTING, EMPTY.with(current(WAITING, RESTORED)), "Refuse.*different clusters"),
        arguments(EXISTING, EMPTY.with(current()), "Retry"),
        arguments(
            EXISTING,
            EMPTY.with(new Answers(true, List.of(), false, Duration.ofMinutes(1))),
            "Refuse.*cannot fetch cluster info"));
  }

  static Stream<Arguments> directoryWithData() {
    BootstrapInfo origin = BootstrapInfo.initial(FLAGS);
    MemberIdentity founder =
        new MemberIdentity(FLAGS.clusterId(), FLAGS.memberId("a"), "a", origin);
    MemberIdentity other = new MemberIdentity(FLAGS.clusterId(), FLAGS.memberId("b"), "b", origin);
    StartFacts tentative = member(founder, false, false);
    StartFacts converted =
        member(
            new MemberIdentity(
                RestoredClusterId.partial(FLAGS.clusterId()),
                FLAGS.memberId("a"),
                "a",
                BootstrapInfo.joined(origin.members())),
            false,
            true);
    InitialCluster renewed = InitialCluster.parse(THREE, "new");
    StartFacts replacing =
        member(
            new MemberIdentity(
                renewed.clusterId(), renewed.memberId("a"), "a", BootstrapInfo.initial(renewed)),
            false,
            false);
    MemberIdentity ofToken =
        new MemberIdentity(
            FLAGS.clusterId(),
            FLAGS.memberId("a"),
            "a",
            new BootstrapInfo(
                BootstrapInfo.Kind.RESTORED,
                origin.peerUrls(),
                DataOrigin.UNDATED,
                Optional.of(FLAGS.memberId("b"))));
    StartFacts following = member(ofToken, false, false);
    return Stream.of(
        arguments(NEW, following, "Ask.peers=.http://b:2380.,"),
        arguments(NEW, following.with(local()), "Run"),
        arguments(NEW, following.with(local(WAITING)), "Run"),
        arguments(NEW, following.with(local(RESTORED)), "Refuse.*--join' is outdated"),
        arguments(NEW, member(ofToken, true, true), "Run"),
        arguments(NEW, StartFacts.of(new StartFacts.OfEtcd()), "Convert"),
        arguments(NEW, member(founder, true, true), "Run"),
        arguments(NEW, member(founder, false, true), "Run"),
        arguments(NEW, member(other, true, true), "Refuse.*another member"),
        arguments(TOKEN, member(founder, true, true), "Refuse.*another cluster"),
        arguments(EXISTING, member(other, true, true), "Run"),
        arguments(FORCE, tentative, "Run"),
        arguments(NEW, tentative, "Ask.*linearizable=false"),
        arguments(NEW, tentative.with(local()), "Run"),
        arguments(NEW, tentative.with(local(RUNNING)), "Run"),
        arguments(NEW, tentative.with(local(RESTORED)), LOST),
        arguments(REFILL, tentative.with(local(RESTORED)), "Ask.*linearizable=true"),
        arguments(REFILL, tentative.with(current()), "Run"),
        arguments(REFILL, tentative.with(current(RESTORED)), "Adopt.*JOINED"),
        arguments(
            TOKEN, replacing.with(local(RUNNING.toBuilder().setTokenHash(7).build())), "Replace"),
        arguments(NEW, converted.with(local(RESTORED)), "Run"),
        arguments(NEW, converted.with(local(RUNNING)), "Adopt.*right.*" + FLAGS.clusterId()));
  }

  @ParameterizedTest
  @MethodSource({"emptyDirectory", "directoryWithData"})
  void decides(String flag, StartFacts facts, String expected) {
    assertThat(decide(flag, THREE, facts).toString()).matches(expected + ".*");
  }

  @Test
  void refillWithoutPeersCreatesNoEmptyCluster() {
    StartDecision decision = decide("--balsa-refill-empty-directory", ALONE, EMPTY);

    assertThat(decision.toString()).startsWith("Refuse").contains("lists no other member");
  }

  private static StartDecision decide(String flag, String cluster, StartFacts facts) {
    List<String> flags = new ArrayList<>(List.of("--name=a", flag, "--initial-cluster=" + cluster));
    flags.add("--initial-advertise-peer-urls=http://a:2380");
    return StartRules.decide(ServerConfig.of(Flags.parse(flags, new TreeMap<>())), facts);
  }

  private static StartFacts member(MemberIdentity self, boolean hasJoined, boolean hasBeenReady) {
    return StartFacts.of(new StartFacts.OfMember(self, hasJoined, hasBeenReady));
  }

  private static Answers local(MembersResponse... lists) {
    return new Answers(false, List.of(lists), false, Duration.ZERO);
  }

  private static Answers current(MembersResponse... lists) {
    return new Answers(true, List.of(lists), false, Duration.ZERO);
  }

  private static MembersResponse cluster(InitialCluster founders, String nameOfA) {
    MembersResponse.Builder list =
        MembersResponse.newBuilder().setClusterId(founders.clusterId()).setRaftClusterId(1);
    for (String name : founders.peerUrls().keySet()) {
      list.addMembersBuilder()
          .setID(founders.memberId(name).value())
          .setName(name.equals("a") ? nameOfA : name)
          .addPeerURLs("http://" + name + ":2380");
    }
    return list.build();
  }
}
