package io.balsa.kv.request;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ListPacer;
import io.balsa.kv.rpc.ReadPool;
import io.balsa.kv.state.KvStateMachine;
import java.time.Duration;

/**
 * The components that a member's features share. Immutable; every component is thread-safe.
 *
 * @param replica direct access to the Raft node, for its status and for operations that aren't retried. Client requests
 *     use the router instead
 */
public record MemberContext(
    MemberId self,
    long clusterId,
    KvStateMachine state,
    MemberDirectory members,
    NodeReplica replica,
    RequestRouter router,
    LeaderChannel leaderChannel,
    ReadPool reads,
    ListPacer pacer,
    ClientMemory memory,
    PrefixTraffic traffic,
    Duration electionTimeout) {

  public boolean isLearner() {
    return members.isLearner(self);
  }

  public boolean hasLeader() {
    return replica.leader().isPresent();
  }
}
