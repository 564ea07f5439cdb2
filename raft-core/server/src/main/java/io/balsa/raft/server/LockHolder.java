package io.balsa.raft.server;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.spi.RaftRuntime.Origin;
import java.time.Duration;
import java.util.Optional;

/**
 * The holder of a lock, a permit or a leadership; see {@link RaftAdmin#locks}.
 *
 * @param token the fencing token, which identifies this hold
 * @param permits the size of the semaphore; 1 for a lock or an election
 * @param candidate the text of an election's winner; otherwise empty
 * @param origin the thread that has asked for it, by its own account. Unknown for a client of an earlier release
 * @param age the time since the grant, by the hosts' clocks. Empty if an earlier version of the group has granted it
 * @param waiters the number of requests that wait for this name
 * @param isRevoked whether the hold was {@linkplain RaftAdmin#revokeLock revoked}, and is about to end
 */
@MayGrow
public record LockHolder(
    String name,
    long token,
    int permits,
    String candidate,
    Origin origin,
    Optional<Duration> age,
    int waiters,
    boolean isRevoked) {

  static LockHolder of(Holder wire) {
    return new LockHolder(
        wire.getName(),
        wire.getToken(),
        wire.getPermits(),
        wire.getCandidate(),
        new Origin(wire.getHost(), wire.getPid(), wire.getThread()),
        wire.hasAgeMillis()
            ? Optional.of(Duration.ofMillis(wire.getAgeMillis()))
            : Optional.empty(),
        wire.getWaiters(),
        wire.getIsEnding());
  }
}
