package io.balsa.kv.server.start;

import io.balsa.kv.server.directory.MemberIdentity;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/** What a starting member does next: it gathers a further fact, takes an identity, or gives up. */
public sealed interface StartDecision {
  /** Asks the discovery service for the initial members. */
  record Discover() implements StartDecision {}

  /** Asks these peers for their member lists. */
  record Ask(List<URI> peers, boolean linearizable, Duration timeout) implements StartDecision {}

  /** Pauses, and asks again, because the cluster to join has no quorum yet. */
  record Retry(Ask query) implements StartDecision {}

  /** Runs as the member that the directory holds, or as this new one if it is empty. */
  record Run(MemberIdentity identity) implements StartDecision {}

  /** Runs as an initial member of a new cluster, although the peers still run the one that it replaces. */
  record Replace(MemberIdentity identity, String warning) implements StartDecision {}

  /** Gives up the ids that the member has chosen without its peers, and takes those under which they know it. */
  record Adopt(MemberIdentity former, MemberIdentity right) implements StartDecision {}

  /** Converts etcd's files, and runs as their member. */
  record Convert() implements StartDecision {}

  /** Lets the bootstrap record of the StatefulSet decide which member an empty pod becomes. */
  record FollowRecord() implements StartDecision {}

  record Refuse(String reason) implements StartDecision {}
}
