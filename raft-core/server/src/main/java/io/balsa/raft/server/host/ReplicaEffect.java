package io.balsa.raft.server.host;

import io.balsa.raft.model.Membership;
import io.balsa.raft.server.host.ReplicaEvent.Disposal;
import io.balsa.raft.server.host.ReplicaEvent.Preparation;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.stored.Damage;
import java.time.Duration;

/** The outputs of a {@link ReplicaLife}, which {@link Replicas} runs in their order. */
sealed interface ReplicaEffect {
  /** Slow work, which ends with one {@link ReplicaEvent.Result}. */
  sealed interface Task extends ReplicaEffect {}

  record Prepare(Preparation preparation) implements Task {}

  record Load(Membership initial) implements Task {}

  record Stop(Replica replica) implements Task {}

  record Rewrite(Replica replica, Runnable change) implements Task {}

  record ReadHistory() implements Task {}

  /** Deletes the replica's data, after keeping a copy if necessary. */
  record Erase(Disposal disposal) implements Task {}

  record Start(Runnable start) implements ReplicaEffect {}

  record RecordDeleted() implements ReplicaEffect {}

  record RecordDamage(Damage damage) implements ReplicaEffect {}

  record RetryAfter(Duration pause, Failure failure) implements ReplicaEffect {}

  record StartProbe() implements ReplicaEffect {}

  record StopProbe() implements ReplicaEffect {}

  record LogRefusal(String reason) implements ReplicaEffect {}
}
