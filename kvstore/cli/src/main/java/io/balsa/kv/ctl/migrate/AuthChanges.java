package io.balsa.kv.ctl.migrate;

import io.balsa.kv.ctl.migrate.ClusterCalls.AuthVersion;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.command.FollowedAuth;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/** Finds out when a standby cluster needs its source's users and roles, which cost the download of a snapshot. Not thread-safe. */
final class AuthChanges {
  /** The shortest pause between two downloads from etcd 3.4, whose API doesn't show that a password has changed. */
  private static final Duration BLIND_PAUSE = Duration.ofMinutes(1);

  /** That pause is at least this multiple of the time of a download. */
  private static final int PAUSE_PER_DOWNLOAD = 20;

  private final SourceCluster source;
  private final StandbyCluster standby;
  private boolean trustsRevision = true;
  private long blindUntilNanos = System.nanoTime();

  AuthChanges(SourceCluster source, StandbyCluster standby) {
    this.source = source;
    this.standby = standby;
  }

  /** Makes the next poll download the users even at the same auth revision, which proves nothing between unrelated clusters. */
  void distrustRevision() {
    trustsRevision = false;
  }

  /** Makes the next poll find every change, also on etcd 3.4. */
  void endPause() {
    blindUntilNanos = System.nanoTime();
  }

  /**
   * Returns the source's users and roles if the standby's may differ.
   *
   * @throws CtlException if the standby's are newer, so that it would ignore them
   */
  Optional<FollowedAuth> poll() throws IOException {
    AuthVersion ours = standby.authVersion(); // First, because another follower may raise it.
    if (!mayDiffer(ours)) {
      return Optional.empty();
    }
    long start = System.nanoTime();
    FollowedAuth theirs = source.downloadAuth();
    long end = System.nanoTime();
    if (theirs.getSettings().getRevision() < ours.revision()) {
      throw new CtlException(
          "the standby cluster has auth revision %d, but the source only %d: %s"
              .formatted(
                  ours.revision(), theirs.getSettings().getRevision(), DataComparison.ADVICE));
    }
    trustsRevision = true;
    blindUntilNanos = end + Math.max(BLIND_PAUSE.toNanos(), PAUSE_PER_DOWNLOAD * (end - start));
    return Optional.of(theirs);
  }

  private boolean mayDiffer(AuthVersion ours) {
    try {
      return !source.authVersion().equals(ours)
          || (!trustsRevision && !ours.equals(AuthVersion.FIRST));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
    }
    Set<String> users = source.users();
    Set<String> roles = source.roles();
    boolean isDue = !trustsRevision || System.nanoTime() - blindUntilNanos >= 0;
    return !users.equals(standby.users())
        || !roles.equals(standby.roles())
        || (isDue && !(users.isEmpty() && roles.isEmpty()));
  }
}
