package io.balsa.kv.ctl.backup;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.admin.BackupStatus;
import io.balsa.kv.proto.admin.ClaimBackupRequest;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.MoveMark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code balsactl backup claim} makes a running cluster the owner of the archive that its members' flags name. The cluster begins
 * a new timeline (a separate history in the archive).
 */
@Command(
    name = "claim",
    description = "Gives a running cluster the archive in its members' flags, in a new timeline.",
    footer = {
      "",
      """
      Use it after a change of the archive's location or key, or if another cluster owns the archive. \
      That cluster stops archiving, and restores then use this one: never run it in a rehearsal. \
      Nothing is deleted, but a standby that follows the archive must be restored again. Waits until a snapshot is uploaded, and each member that answers has found it.\
      """
    })
@OutputFormats(Printer.Format.simple)
final class BackupClaimCommand implements Callable<Integer> {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int PAUSES_PER_REPORT = 50;

  @Option(
      names = "--force",
      description = "Take over although another cluster has just used the archive.")
  private boolean isForced;

  @Option(
      names = "--same-location",
      description = "Confirm that the members' different URLs name one location.")
  private boolean isSameLocation;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws InterruptedException {
    if (!isSameLocation) {
      requireOneLocation();
    }
    var claim =
        client
            .store()
            .admin()
            .claimBackup(ClaimBackupRequest.newBuilder().setForce(isForced).build());
    String timeline = claim.getTimeline();
    String archive =
        "the %s archive %s"
            .formatted(claim.getIsEncrypted() ? "encrypted" : "UNENCRYPTED", claim.getUrl());
    if (claim.getFormerOwner().equals(timeline)) {
      throw new CtlException(
          "nothing to claim: this cluster already owns %s. To change the location or the key, first restart all members with the new flags"
              .formatted(archive));
    } else if (!claim.getFormerOwner().isEmpty()) {
      client.out().println("Taking over from timeline " + claim.getFormerOwner());
    }
    if (claim.hasFormerArchive()) {
      report(claim.getFormerArchive());
    }
    for (int pauses = 1; ; pauses++) {
      ClusterStatusResponse status = status();
      List<String> waiting = waitingMembers(status, timeline);
      if (waiting.isEmpty()) {
        for (var member : status.getMembersList()) {
          if (!member.hasDetails()) {
            client
                .err()
                .println(
                    "warning: %s doesn't answer. Give it the same flags before it starts"
                        .formatted(member.getMember().getName()));
          }
        }
        client
            .out()
            .println("This cluster owns " + archive + ", and continues it in timeline " + timeline);
        return 0;
      } else if (pauses % PAUSES_PER_REPORT == 0) {
        client
            .err()
            .println(
                "waiting until the archive is written and found by " + String.join(", ", waiting));
      }
      Pause.of(PAUSE);
    }
  }

  private ClusterStatusResponse status() {
    return client.store().admin().clusterStatus(ClusterStatusRequest.getDefaultInstance());
  }

  /**
   * Fails unless all members have the same backup URL. During a rolling restart, the leader would claim the archive at its own
   * URL, which may still be the former one.
   */
  private void requireOneLocation() {
    Map<String, List<String>> members = new TreeMap<>();
    for (var member : status().getMembersList()) {
      if (member.getDetails().hasBackup()) {
        members
            .computeIfAbsent(member.getDetails().getBackup().getUrl(), url -> new ArrayList<>())
            .add(member.getMember().getName());
      }
    }
    if (members.size() > 1) {
      List<String> groups = new ArrayList<>();
      members.forEach((url, names) ->
          groups.add((url.isEmpty() ? "none" : url) + " on " + String.join(", ", names)));
      throw new CtlException(
          "the members differ in --balsa-backup-url: %s. Nothing was changed. Restart them with the same flags, or add --same-location if these are one location"
              .formatted(String.join("; ", groups)));
    }
  }

  private void report(MoveMark former) {
    if (former.getError().isEmpty()) {
      client.out().println("Marked this cluster's timeline in " + former.getUrl() + " as moved");
    } else {
      client
          .err()
          .println(
              ("warning: can't mark the former archive %s (%s). A restore from it returns the data before the move:"
                      + " update your runbooks, and delete it when you no longer need it")
                  .formatted(former.getUrl(), former.getError()));
    }
  }

  /**
   * Returns the members for which the command still waits: those that are running but haven't reached the cluster's new history
   * (timeline) in the archive, or else the leader until it has confirmed an upload. Fails if a member reports an error.
   */
  private static List<String> waitingMembers(ClusterStatusResponse status, String timeline) {
    List<String> waiting = new ArrayList<>();
    boolean isArchived = false;
    for (var member : status.getMembersList()) {
      BackupStatus backup = member.getDetails().getBackup();
      boolean isCurrent = backup.getTimeline().equals(timeline);
      isArchived |= isCurrent && backup.getArchivedIndex() > 0;
      if (isCurrent && !backup.getError().isEmpty()) {
        throw new CtlException(
            "the cluster has begun timeline %s, but %s reports: %s"
                .formatted(timeline, member.getMember().getName(), backup.getError()));
      } else if (member.hasDetails() && !(isCurrent && backup.getIsReached())) {
        waiting.add(member.getMember().getName());
      }
    }
    return waiting.isEmpty() && !isArchived ? List.of("the leader") : waiting;
  }
}
