package io.balsa.kv.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.raft.model.Founding;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Member a of one cluster meets member c of another. In a member list, a capital letter is a member that has run. */
final class SeniorityTest {
  private static final String TOKEN = "first";
  private static final long EARLY = new Founding(1_000, true).clusterId(1);
  private static final long LATE = new Founding(2_000, true).clusterId(1);
  private static final long RESTORED_EARLY = new Founding(1_000, false).clusterId(1);
  private static final long RESTORED_LATE = new Founding(2_000, false).clusterId(1);
  private static final long UNDATED = 17;

  static Stream<Arguments> stops() {
    return Stream.of(
        arguments("first of a grown cluster", of(LATE, "A", 1), of(EARLY, "ABC", 9)),
        arguments("a majority", of(LATE, "ABc", 1), of(EARLY, "ABC", 9)),
        arguments("busier than the older", of(LATE, "ABc", 99), of(EARLY, "ABC", 9)),
        arguments("one volume returns", of(LATE, "ABC", 99), of(EARLY, "ABC", 9)),
        arguments("never ran in the older", of(LATE, "ABc", 99), of(EARLY, "aBC", 9)),
        arguments("clock was behind", of(EARLY, "A", 1), of(LATE, "ABC", 9)),
        arguments("earlier release", of(LATE, "A", 99), of(UNDATED, "ABC", 9).clearRevision()),
        arguments("both of one", of(UNDATED + 1, "A", 1), of(UNDATED, "ABC", 9)),
        arguments("can't be asked", of(LATE, "A", 1), of(EARLY, "", 9).clearRevision()),
        arguments("converted", of(LATE, "ABc", 99), of(0, "ABC", 9)),
        arguments("restored", of(LATE, "ABc", 99), renamed(of(RESTORED_EARLY, "ABC", 9))),
        arguments("restored, and waiting", of(LATE, "ABc", 99), renamed(of(0, "ABC", 9))),
        arguments("first of a restored one", of(LATE, "A", 2), renamed(of(0, "ABC", 9))),
        arguments("only c restored", of(LATE, "ABc", 99), restored(0, "abC", EARLY)),
        arguments("from etcd", of(LATE, "ABc", 99), restored(RESTORED_LATE, "abC", UNDATED)),
        arguments("a not restored", of(LATE, "A", 99), restored(RESTORED_LATE, "aBC", EARLY)),
        arguments("only c forced", of(LATE, "ABc", 99), restored(RESTORED_LATE, "C", EARLY)),
        arguments("added, and begun alone", of(LATE, "A", 1), renamed(of(EARLY, "aBC", 9))),
        arguments(
            "c has no token",
            of(LATE, "A", 1),
            renamed(of(RESTORED_EARLY, "ABC", 9)).setTokenHash(0)));
  }

  static Stream<Arguments> continues() {
    long removed = id("c", TOKEN).value();
    MembersResponse.Builder grown = of(EARLY, "ABc", 9);
    grown.getMembersBuilder(2).setID(3);
    return Stream.of(
        arguments("its own member", of(LATE, "ABc", 1), of(LATE, "ABC", 9)),
        arguments("a blank member", of(LATE, "ABc", 1), of(0, "ABC", 1).clearRevision()),
        arguments("the emptied first", of(EARLY, "ABC", 9), of(LATE, "C", 99)),
        arguments("its clock was behind", of(LATE, "ABC", 9), of(EARLY, "aBC", 99)),
        arguments("a younger one", of(EARLY, "ABC", 9), of(LATE, "ABC", 99)),
        arguments("a younger, smaller one", of(EARLY, "ABc", 9), of(LATE, "ABC", 2)),
        arguments("an empty one", of(LATE, "ABC", 9), of(EARLY, "ABC", 1)),
        arguments("a stopped one", of(LATE, "A", 1), of(EARLY, "ABC", 9).setIsDisplaced(true)),
        arguments("removed", of(LATE, "AB", 2).addRemovedIds(removed), of(EARLY, "ABC", 9)),
        arguments("after a restore", of(RESTORED_LATE, "A", 2), of(EARLY, "ABC", 9)),
        arguments("an undone restore", of(EARLY, "ABc", 9), renamed(of(RESTORED_LATE, "ABC", 99))),
        arguments("c restored alone", of(EARLY, "ABC", 1), renamed(of(0, "abc", 9))),
        arguments("c added with a snapshot", grown, restored(0, "ABC", EARLY)),
        arguments("its own snapshot on c", of(EARLY, "ABc", 9), restored(0, "ABC", EARLY)),
        arguments(
            "the same, clock behind", of(LATE, "ABc", 9), restored(RESTORED_EARLY, "ABC", LATE)),
        arguments("data of a later one", of(EARLY, "ABc", 9), restored(0, "abC", LATE)),
        arguments("forced elsewhere", of(LATE, "AB", 2), restored(RESTORED_LATE, "C", EARLY)),
        arguments(
            "a typo after a restore",
            of(LATE, "A", 2),
            renamed(of(RESTORED_EARLY, "aBC", 9)).setDataOrigin(EARLY)),
        arguments("c begun with a snapshot", of(EARLY, "AB", 9), restored(0, "ABC", EARLY)),
        arguments(
            "upgraded, and c forgotten",
            of(UNDATED + 1, "AB", 99),
            of(UNDATED, "ABC", 9).clearRevision()),
        arguments("listed by a typo", of(LATE, "A", 2), renamed(of(EARLY, "aBC", 9))),
        arguments("a reused address", of(LATE, "ADE", 2), renamed(of(EARLY, "ABC", 9))),
        arguments("without a date", of(UNDATED, "ABc", 2), of(LATE, "ABC", 9)),
        arguments("another token", of(LATE, "A", 1), renamed(of(EARLY, "ABC", 9, "other"))),
        arguments(
            "the default token",
            of(LATE, "A", 1),
            renamed(of(EARLY, "ABC", 9, InitialCluster.DEFAULT_TOKEN))));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void stops(String name, MembersResponse.Builder own, MembersResponse.Builder other) {
    assertThat(yields(own, other)).isTrue();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void continues(String name, MembersResponse.Builder own, MembersResponse.Builder other) {
    assertThat(yields(own, other)).isFalse();
  }

  private static boolean yields(MembersResponse.Builder own, MembersResponse.Builder other) {
    return new Seniority(own.build(), id("a", TOKEN), TOKEN, true)
        .yieldsTo(new Seniority.Witness(new MemberId(3), urls("c"), other.build()));
  }

  private static MembersResponse.Builder of(long raftCluster, String members, long revision) {
    return of(raftCluster, members, revision, TOKEN);
  }

  private static MembersResponse.Builder of(
      long raftCluster, String members, long revision, String token) {
    MembersResponse.Builder cluster =
        MembersResponse.newBuilder()
            .setClusterId(1)
            .setRaftClusterId(raftCluster)
            .setRevision(revision)
            .setTokenHash(InitialCluster.parse("a=http://a:2380", token).tokenHash());
    for (char letter : members.toCharArray()) {
      String name = String.valueOf(Character.toLowerCase(letter));
      cluster
          .addMembersBuilder()
          .setID(id(name, token).value())
          .setName(Character.isUpperCase(letter) ? name : "")
          .addAllPeerURLs(urls(name));
    }
    return cluster;
  }

  /** Returns a cluster with the ids of a restore's token. */
  private static MembersResponse.Builder restored(long raftCluster, String members, long origin) {
    return renamed(of(raftCluster, members, 9, "2"))
        .setTokenHash(of(0, "", 0).getTokenHash())
        .setDataOrigin(origin);
  }

  /** Gives the cluster another etcd id. */
  private static MembersResponse.Builder renamed(MembersResponse.Builder cluster) {
    return cluster.setClusterId(2);
  }

  private static MemberId id(String name, String token) {
    return MemberId.ofInitial(urls(name), token);
  }

  private static List<String> urls(String name) {
    return List.of("http://" + name + ":2380");
  }
}
