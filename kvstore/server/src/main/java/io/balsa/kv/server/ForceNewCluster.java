package io.balsa.kv.server;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.backup.NewHistory;
import io.balsa.kv.members.BootstrapInfo.Kind;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.StateFiles;
import io.balsa.kv.state.rows.TimelineTable;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code --force-new-cluster}: makes this member the only member of a new cluster. Stateless. */
final class ForceNewCluster {
  /*
   * The field "origin" in the identity file records the progress. A crash at any point leaves a safe state. The flag
   * can remain in a systemd unit after the new cluster was created. The effect of a start depends on the origin:
   *
   *   origin                   start with the flag                          start without the flag
   *   ───────────────────────  ───────────────────────────────────────────  ──────────────────────────────
   *   founder, joined,         set a new cluster id and "forcing", change   normal start
   *   restored, settled        the membership in the log, set "forced"
   *   forcing                  change the membership in the log, set        refused, because the membership in
   *                            "forced"                                     the log may be the old one
   *   forced                   normal start with a warning; stop if no      set "settled": the next start with
   *                            leader appears                               the flag creates another cluster
   *
   * The cluster id changes first, so that this member and the other members of the old cluster reject each other's
   * connections even while this member's log still contains the old membership. The others may be a majority of the old
   * cluster and could commit entries that conflict with the entries of the new cluster.
   */
  private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);

  /** How many election timeouts a member waits for a leader before it stops, if it ignores a leftover {@code --force-new-cluster}. */
  private static final int WAIT_ELECTIONS = 20;

  private static final long READ_BYTES = 1 << 20;

  private ForceNewCluster() {}

  /** Applies {@code --force-new-cluster} if it is set, which gives the directory the identity of a new cluster. */
  static void apply(
      ServerConfig config,
      DataDirectory directory,
      MemberEnvironment environment,
      RaftRuntime runtime) {
    MemberIdentity old = directory.identity();
    if (!config.forceNewCluster()) {
      startWithoutFlag(directory, old);
      return;
    }
    if (old.origin().kind() == Kind.FORCED) {
      log.warn(
          "--force-new-cluster is ignored: an earlier start already created the new cluster. Remove"
              + " the flag");
      return;
    }
    if (old.origin().kind() != Kind.FORCING) {
      requireNoLoss(config, directory, environment);
      log.warn(
          "--force-new-cluster: this member leaves cluster {} and becomes the only member of a new"
              + " cluster. Acknowledged writes that this member hasn't received are lost."
              + " Don't restart the other members, but keep their data directories, which may hold"
              + " such writes. Add them as new members with new directories. If this directory is a copy, its original is unaffected",
          Long.toHexString(old.clusterId()));
      directory.changeIdentity(old.asOnlyMember(runtime.secureRandom().nextLong(), Kind.FORCING));
    }
    MembershipEntry entry = makeOnlyVoter(directory, environment, config.state());
    // Cancel any pending repair, because no other member is left to copy from. Remaining damage is
    // detected again.
    directory.forgetDamage();
    directory.forgetMembers();
    directory.forgetCluster();
    long clusterId = directory.identity().clusterId();
    directory.changeIdentity(old.asOnlyMember(clusterId, Kind.FORCED));
    log.warn(
        "--force-new-cluster has completed: this member is the only member of cluster {}. The"
            + " membership change is log entry {}. Remove the flag before the next start",
        Long.toHexString(clusterId),
        entry.id());
  }

  /** Refuses the flag if the archive may contain writes that this member lacks, which the new cluster would lose. Changes nothing. */
  private static void requireNoLoss(
      ServerConfig config, DataDirectory directory, MemberEnvironment environment) {
    if (config.backup().url().equals(BackupConfig.OFF)) {
      return;
    }
    Optional<String> loss;
    try (LogStore raftLog = environment.log(directory.log())) {
      RestoredState stored = raftLog.open(GroupId.DEFAULT);
      Optional<Archive> archive = config.backup().archive();
      TimelineRow row = latestTimeline(directory.state(), config.state(), raftLog, stored);
      loss = NewHistory.refusalOfSurvivor(archive, row, lastEntry(stored));
    }
    if (loss.isPresent()) {
      throw new StartupException(
          "--force-new-cluster: %s. To continue with this member's data anyway, start it once with --balsa-backup-url=off. Nothing was changed"
              .formatted(loss.get()));
    }
  }

  /**
   * Returns the backup timeline (the cluster's history in the archive) as of the end of the log. The flushed state may not know
   * it yet.
   */
  private static TimelineRow latestTimeline(
      Path state, KvStateConfig config, LogStore raftLog, RestoredState stored) {
    TimelineRow row = StateFiles.timeline(state, config);
    long next = Math.max(stored.base().index(), StateFiles.applied(state, config).index()) + 1;
    while (next <= stored.lastIndex()) {
      for (Entry entry : raftLog.read(GroupId.DEFAULT, next, stored.lastIndex() + 1, READ_BYTES)) {
        next = entry.index() + 1;
        if (entry.kind() == Entry.Kind.COMMAND) {
          var command = CommandCodec.decode(entry.payload());
          if (command.hasTimelineStart()) {
            row = TimelineTable.after(row, command.getTimelineStart(), entry.index()).orElse(row);
          }
        }
      }
    }
    return row;
  }

  private static EntryId lastEntry(RestoredState log) {
    long term =
        log.termStarts().stream()
            .mapToLong(EntryId::term)
            .reduce(log.base().last().term(), Math::max);
    return new EntryId(term, log.lastIndex());
  }

  /**
   * Returns a future that fails if the flag was ignored and the member finds no majority. The member can't tell a second loss of
   * the majority from a power failure with the flag left in a unit file, so it stops and changes nothing.
   */
  static CompletableFuture<Void> failWithoutMajority(ServerConfig config, MemberContext member) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    if (!config.forceNewCluster()) {
      return result;
    }
    member.node().addListener(status -> status.leader().ifPresent(leader -> result.complete(null)));
    Duration wait = member.electionTimeout().multipliedBy(WAIT_ELECTIONS);
    member
        .timers()
        .schedule(
            wait,
            () -> {
              if (member.node().status().membership().voters().size() > 1) {
                result.completeExceptionally(noMajority(wait));
              }
            });
    return result;
  }

  private static StartupException noMajority(Duration wait) {
    return new StartupException(
        ("--force-new-cluster was ignored, because an earlier start already used it, and this member found no majority within %d s."
                + " Remove the flag and start again. If the other members are lost permanently, then stop this member and start it"
                + " with the flag once more")
            .formatted(wait.toSeconds()));
  }

  private static void startWithoutFlag(DataDirectory directory, MemberIdentity old) {
    if (old.origin().kind() == Kind.FORCING) {
      throw new StartupException(
          "a start with --force-new-cluster was interrupted and left the data directory "
              + directory.path()
              + " incomplete: start again with the flag");
    }
    if (old.origin().kind() == Kind.FORCED) {
      directory.changeIdentity(old.asOnlyMember(old.clusterId(), Kind.SETTLED));
    }
  }

  private static MembershipEntry makeOnlyVoter(
      DataDirectory directory, MemberEnvironment environment, KvStateConfig config) {
    EntryId applied = StateFiles.applied(directory.state(), config);
    MemberIdentity self = directory.identity();
    try (LogStore raftLog = environment.log(directory.log());
        FileSnapshotStore snapshots =
            FileSnapshotStore.on(environment.disk(), directory.snapshots())) {
      return OfflineLog.makeOnlyVoter(
          raftLog,
          snapshots,
          GroupId.DEFAULT,
          self.member().toNodeId(),
          Optional.of(applied),
          old -> new MemberList(old).dataWithOnly(self.member()));
    }
  }
}
