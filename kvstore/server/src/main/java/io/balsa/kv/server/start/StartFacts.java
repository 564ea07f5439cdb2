package io.balsa.kv.server.start;

import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.directory.MemberIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What a starting member has found out so far. {@link StartRules} names the facts that it still needs. Immutable.
 *
 * @param discovered the initial members, once a discovery service has named them
 * @param peers the answers to the latest query of the other members, if there was one
 */
public record StartFacts(
    Directory directory, Optional<InitialCluster> discovered, Optional<Answers> peers) {

  /** The content of the data directory. */
  public sealed interface Directory {}

  public record Empty() implements Directory {}

  /** etcd's files, which are the only data, or newer than Balsa's. */
  public record OfEtcd() implements Directory {}

  /**
   * @param hasJoined whether the member belongs to a Raft cluster
   * @param hasBeenReady whether it has ever served with this directory
   */
  public record OfMember(MemberIdentity identity, boolean hasJoined, boolean hasBeenReady)
      implements Directory {}

  /**
   * @param isLinearizable whether the lists are current, because a quorum has confirmed them
   * @param hasMetEtcd whether etcd or another HTTP server listens at one of the URLs
   * @param waited the time since the start began
   */
  public record Answers(
      boolean isLinearizable, List<MembersResponse> lists, boolean hasMetEtcd, Duration waited) {}

  public static StartFacts of(Directory directory) {
    return new StartFacts(directory, Optional.empty(), Optional.empty());
  }

  public StartFacts with(InitialCluster found) {
    return new StartFacts(directory, Optional.of(found), peers);
  }

  public StartFacts with(Answers answers) {
    return new StartFacts(directory, discovered, Optional.of(answers));
  }
}
