package io.balsa.raft.server;

import io.balsa.raft.model.MayGrow;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.spi.RaftRuntime.Origin;
import java.time.Duration;

/**
 * The holder of one of the {@link JobLeases}; see {@link RaftAdmin#jobLeases}.
 *
 * @param id identifies this acquisition of the job, also after an extension
 * @param origin the thread that has acquired it, by its own account. Unknown if the client or the group had an earlier version
 * @param age the time since the acquisition, by the hosts' clocks
 * @param remaining when the lease ends by itself; up to ten seconds too high
 * @param isReleased whether the job has finished, and the lease only lasts for its minimum
 */
@MayGrow
public record JobLeaseHolder(
    String job, long id, Origin origin, Duration age, Duration remaining, boolean isReleased) {

  static JobLeaseHolder of(Holder wire) {
    return new JobLeaseHolder(
        wire.getName(),
        wire.getToken(),
        new Origin(wire.getHost(), wire.getPid(), wire.getThread()),
        Duration.ofMillis(wire.getAgeMillis()),
        Duration.ofMillis(wire.getRemainingMillis()),
        wire.getIsEnding());
  }
}
