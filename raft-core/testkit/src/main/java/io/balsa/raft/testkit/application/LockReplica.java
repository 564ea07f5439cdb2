package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A replica of replicated locks, whose process also uses them. */
final class LockReplica extends Replica<SessionResult<Bytes>> {
  private final SessionLimits limits;
  private final LockUser.Contest contest;
  private @Nullable LockUser client;

  LockReplica(Group group, NodeId id, SessionLimits limits, LockUser.Contest contest) {
    super(group, id);
    this.limits = limits;
    this.contest = contest;
  }

  private LockUser client() {
    return Objects.requireNonNull(client);
  }

  @Override
  StateMachine<SessionResult<Bytes>> recover() {
    client = new LockUser(stage, application().process, toString(), contest);
    return client.objects;
  }

  @Override
  void start() {
    node().start();
    var unused = client().objects.connect(node(), limits);
  }

  @Override
  Calls calls() {
    return client().calls;
  }

  @Override
  void work() {
    client().work();
  }

  @Override
  Optional<String> unsettled() {
    return client().unsettled();
  }
}
