package io.balsa.kv.http;

import io.balsa.kv.proto.AlarmType;
import io.balsa.raft.model.Role.Stall;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The health of a member, for the health and readiness endpoints. Thread-safe and non-blocking. */
public interface HealthSource {

  /** Returns why the member serves no clients; empty if it is fit to serve. */
  Optional<String> refusal();

  /** Whether the member hasn't caught up since its start. */
  boolean isStarting();

  /** Returns the active alarms, and NOSPACE while the member refuses writes because of full disks. */
  Collection<AlarmType> alarms();

  /** Returns the work that makes no progress; empty if there is none. */
  Optional<Stall> stall();

  boolean hasLeader();

  boolean isLearner();

  /**
   * Performs a test read. If it fails, the exception's message is shown to the operator.
   *
   * @param serializable whether to read local data, which may be stale
   */
  CompletableFuture<Void> read(boolean serializable);
}
