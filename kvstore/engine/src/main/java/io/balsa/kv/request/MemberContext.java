package io.balsa.kv.request;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.Caller;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.Scheduler;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.Permissions;
import io.balsa.raft.RaftNode;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The components that a member's features share. Immutable; every component is thread-safe.
 *
 * @param runtime the only source of time, randomness and concurrency; shared with the Raft host
 * @param timers the lane for short background tasks. Its timers are cancelled when the member stops
 * @param node direct access to the Raft node, for its status and for operations that aren't retried. Client requests
 *     use the router instead
 */
public record MemberContext(
    MemberId self,
    long clusterId,
    DataOrigin origin,
    RaftRuntime runtime,
    Lane timers,
    KvStateMachine state,
    MemberDirectory members,
    RaftNode<KvResult> node,
    Fitness fitness,
    RequestRouter router,
    Scheduler scheduler,
    ClientMemory memory,
    LoadMeter load,
    Duration electionTimeout) {

  public boolean isLearner() {
    return members.isLearner(self);
  }

  /**
   * Checks a caller against this member's current users and roles, which are up to date after a read barrier.
   *
   * @throws io.balsa.kv.api.KvException if authentication is enabled and the caller lacks the root role
   */
  public void requireRoot(@Nullable Caller caller) {
    Permissions.of(state.auth(), caller).requireRoot();
  }

  public boolean hasLeader() {
    return replica().leader().isPresent();
  }

  public Replica replica() {
    return router.replica();
  }
}
