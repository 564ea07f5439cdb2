package io.balsa.kv.server;

import io.balsa.kv.backup.BackupConfig;
import io.balsa.kv.backup.NewHistory;
import io.balsa.kv.members.BootstrapInfo.Kind;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.command.TimelineRow;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.EntryId;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code --force-new-cluster}: restores the member's own directory in place, as a cluster of one. Stateless. */
final class ForceNewCluster {
  /*
   * The flag can remain in a systemd unit after the new cluster was created. So the effect of a start depends on the field "origin" in
   * the identity file, which the restore replaces together with the data:
   *
   *   origin                   start with the flag                          start without the flag
   *   ───────────────────────  ───────────────────────────────────────────  ──────────────────────────────
   *   founder, joined,         restore, which sets "forced"                 normal start
   *   settled
   *   forcing                  the same                                     refused, because the membership in
   *                                                                         the log may be the old one
   *   forced                   normal start with a warning; stop if no      set "settled": the next start with
   *                            leader appears                               the flag creates another cluster
   *   restored                 set "forced", and start as such              set "settled"
   *
   * An earlier build has left "restored" in place, so that counts as "settled" once the member has had a cluster.
   */
  private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);

  /** How many election timeouts a member waits for a leader before it stops, if it ignores a leftover {@code --force-new-cluster}. */
  private static final int WAIT_ELECTIONS = 20;

  private ForceNewCluster() {}

  /** Applies {@code --force-new-cluster} if it is set, which gives the directory the identity of a new cluster. */
  static void apply(ServerConfig config, DataDirectory directory, MemberEnvironment environment) {
    MemberIdentity old = directory.identity();
    if (!config.forceNewCluster()) {
      startWithoutFlag(directory, old);
      return;
    }
    if (isFreshlyRestored(directory, environment)) {
      directory.changeIdentity(old.with(Kind.FORCED));
    }
    if (directory.identity().origin().kind() == Kind.FORCED) {
      log.warn(
          "--force-new-cluster is ignored: an earlier start or a restore already created the new cluster. Remove the flag");
      return;
    }
    Member self = self(config, directory);
    directory.reopenAfter(() -> restore(config, environment, self));
    log.warn(
        "--force-new-cluster: this member has left cluster {}, and is the only member of cluster {}. Don't restart the other members,"
            + " but keep their data directories. Add them as new members with new directories. If this directory is a copy, its original"
            + " is unaffected. Remove the flag before the next start",
        Long.toHexString(old.clusterId()),
        Long.toHexString(directory.identity().clusterId()));
  }

  /** The restore has just chosen the members, which a flag from an earlier recovery must not undo. */
  private static boolean isFreshlyRestored(DataDirectory directory, MemberEnvironment environment) {
    try {
      return directory.identity().origin().kind() == Kind.RESTORED
          && !directory.membersFile().hasBeenReady()
          && new DirectoryRepair(environment.disk(), DataDirectory.filesIn(directory.path()))
                  .cluster()
              == 0;
    } catch (IOException e) {
      throw DataDirectory.unusable(directory.path(), e);
    }
  }

  /** Returns the entry of the new member list. As in etcd, the flags may lack the peer URLs after the first start. */
  private static Member self(ServerConfig config, DataDirectory directory) {
    MemberId id = directory.identity().member();
    List<String> urls =
        directory
            .membersFile()
            .list()
            .member(id)
            .<List<String>>map(Member::getPeerURLsList)
            .filter(listed -> !listed.isEmpty() && !config.urls().isPeerAdvertised())
            .orElse(MemberUrls.texts(config.urls().advertisePeer()));
    return Member.newBuilder()
        .setID(id.value())
        .setName(config.name())
        .addAllPeerURLs(urls)
        .build();
  }

  private static void restore(ServerConfig config, MemberEnvironment environment, Member self) {
    StoppedMemberState source =
        new StoppedMemberState(
            environment.disk(),
            config.dataDir(),
            config.storage().walDir(),
            (timeline, last) -> requireNoLoss(config, timeline, last));
    try {
      MemberRestorer.Result restored =
          new MemberRestorer(environment, config.tuning()).force(config, source, self);
      source
          .recovered()
          .problems()
          .forEach(problem -> log.warn("--force-new-cluster: {}", problem));
      log.warn(
          "--force-new-cluster: any writes after revision {} are lost, even acknowledged ones. The former data remains in {}",
          restored.savedRevision(),
          restored.formerData().orElseThrow());
    } catch (RestoreException e) {
      throw new StartupException("--force-new-cluster: " + e.getMessage(), e);
    } catch (IOException e) {
      throw DataDirectory.unusable(config.dataDir(), e);
    }
  }

  /** Refuses the flag if the archive may contain writes that this member lacks, which the new cluster would lose. */
  private static void requireNoLoss(ServerConfig config, TimelineRow timeline, EntryId last) {
    if (!config.backup().url().equals(BackupConfig.OFF)) {
      NewHistory.refusalOfSurvivor(config.backup().archive(), timeline, last)
          .ifPresent(refusal -> {
            throw new RestoreException(
                refusal
                    + ". To continue with this member's data anyway, start it once with --balsa-backup-url=off. Nothing was changed");
          });
    }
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
        ("--force-new-cluster was ignored, because an earlier start or a restore already created the new cluster, and this member found no majority within %d s."
                + " Remove the flag and start again. The others may still serve, or have later writes: ask them with 'balsactl doctor'."
                + " Only if you have seen that their data is lost, then stop this member and start it with the flag once more")
            .formatted(wait.toSeconds()));
  }

  private static void startWithoutFlag(DataDirectory directory, MemberIdentity old) {
    if (old.origin().kind() == Kind.FORCING) {
      throw new StartupException(
          "a start with --force-new-cluster was interrupted and left the data directory "
              + directory.path()
              + " incomplete: start again with the flag");
    }
    if (old.origin().kind() == Kind.FORCED || old.origin().kind() == Kind.RESTORED) {
      directory.changeIdentity(old.with(Kind.SETTLED));
    }
  }
}
