package io.balsa.kv.health;

import io.balsa.kv.proto.admin.Finding;
import io.balsa.kv.proto.admin.Severity;
import java.util.List;
import java.util.Locale;

/**
 * What can be wrong with a cluster, in the order of the report: causes precede their symptoms. The texts are public, so
 * all specifics belong into a finding's detail. In a text, MEMBERS stands for the names of the affected members.
 */
public enum Cause {
  // Faults that stop a member or the writes.
  EMPTY_CLUSTER(
      "The cluster of MEMBERS began empty in the place of an older one, and has stopped serving",
      "Stop MEMBERS, and keep all data directories. If a volume wasn't mounted, mount it, and start again. If you have restored another member, run the `balsactl restore --join` that it has printed on MEMBERS. Otherwise, follow 'An empty cluster has stopped' in docs/store/replace-member.md."),
  DATA_DIFFERS(
      "The members' data differs, and writes are refused",
      "If you have promoted a standby of this cluster, the alarm is intended: move the clients there. Otherwise, replace no member. Stop all, copy their data directories, choose the right one, and run `balsactl restore DIR --balsa-backup-url=off` on its machine (docs/store/restore.md)."),
  CERTIFICATE_EXPIRED(
      "A certificate of MEMBERS has expired, or isn't valid yet",
      "Replace the certificate and key files of MEMBERS; they are reloaded without a restart. Restart no member until then. If the certificate should be valid today, check the clock of MEMBERS."),
  DISK_FULL(
      "The disk of MEMBERS is full",
      "Enlarge the volume of MEMBERS, or delete other programs' files on it. Delete nothing in the data directory. No restart is needed."),
  QUOTA_EXCEEDED(
      "The store has reached its quota, and puts are refused",
      "Raise --quota-backend-bytes, and restart one member at a time. Or delete unneeded keys, and run `balsactl compaction REVISION` with the revision that `balsactl top` shows. That discards all history, so run `balsactl snapshot save FILE` first. The alarm ends by itself."),
  PEER_TLS(
      "TLS fails between MEMBERS and other members",
      "Check that --peer-cert-file of MEMBERS is valid, names the host of the peer URL, and is signed by a CA in every member's --peer-trusted-ca-file."),
  PEER_REJECTED(
      "MEMBERS and other members reject each other",
      "Compare `balsactl member list` with the peer URL and --data-dir of MEMBERS. Another cluster may use the address; the logs of both sides say why."),
  PEER_UNRESOLVED(
      "The host name of MEMBERS can't be resolved",
      "Correct the DNS record for the peer URL of MEMBERS. On Kubernetes, check that the pod runs: only then does it have a record."),
  PEER_PORT_CLOSED(
      "Other members can't connect to the peer port of MEMBERS",
      "Open the peer port of MEMBERS (usually 2380) in the firewall or network policy, and check that --listen-peer-urls covers the advertised address."),
  MEMBER_DOWN(
      "No process listens at the address of MEMBERS",
      "Start MEMBERS, for example with `systemctl start balsa`. If the start fails, the last lines of the log say why. "
          + Cause.REPLACEMENT),
  MEMBER_ISOLATED(
      "MEMBERS reaches no other member",
      "Check the network and the firewall of MEMBERS, and that the other machines run. Then ask another member: `balsactl doctor --endpoints=URL`."),
  MEMBER_UNREACHABLE(
      "MEMBERS can't be reached",
      "Check the machine, the network and the firewall of MEMBERS. " + Cause.REPLACEMENT),
  CPU_THROTTLED(
      "The CPU limit slows down MEMBERS",
      "Raise or remove the CPU limit of MEMBERS: resources.limits.cpu on Kubernetes, CPUQuota under systemd."),
  LINK_DOWN(
      "Connections between MEMBERS fail",
      "Check the routes and firewalls between MEMBERS. Each member must reach the peer port of every other."),

  // Faults that slow the cluster down, or hit some clients.
  LINK_LOSSY(
      "The network of MEMBERS loses packets",
      "Look for a full or faulty link at MEMBERS, for example with `mtr HOST` and `ip -s link`."),
  CLIENT_FLOOD(
      "One client floods the cluster",
      "Stop the client, or give it a rate limit with `balsactl limit set CLIENT CALLS_PER_SECOND`. `balsactl top` shows the heaviest clients."),
  DISK_SLOW(
      "The disk of MEMBERS is slow",
      "Stop other programs that use the disk of MEMBERS (`iostat -x 1` shows its load), or give the volume more IOPS."),
  LINK_SLOW(
      "The round trips to MEMBERS are too long for the election timeout",
      "Check the network of MEMBERS. If the distance is intended, set --heartbeat-interval on all members to the longest round trip, and --election-timeout to ten times that."),
  HEAP_ALMOST_FULL(
      "The heap of MEMBERS is almost full",
      "Increase BALSA_HEAP or the container's memory, and restart one member at a time."),
  MEMBER_HUNG(
      "No status arrives from MEMBERS",
      "Check whether the process of MEMBERS is paused, swapping or short of CPU time, and read its log. Restart it if this lasts."),
  DISK_ALMOST_FULL(
      "The disk of MEMBERS is almost full",
      "Enlarge the volume of MEMBERS, or delete other programs' files on it. Delete nothing in the data directory."),
  QUOTA_ALMOST_REACHED(
      "The store has almost reached its quota",
      "Set --auto-compaction-retention, which discards old history, or raise --quota-backend-bytes on all members. `balsactl top` shows which prefixes are written most."),
  PREFIX_QUOTA(
      "A key prefix is at or near its quota",
      "Delete keys with the prefix, or raise its quota with `balsactl quota set PREFIX SIZE`."),
  FEW_FILE_DESCRIPTORS(
      "File descriptors are running out on MEMBERS",
      "Raise the limit of MEMBERS (LimitNOFILE under systemd), or find the clients that leak connections with `ss -tn`."),
  CLOCK_SKEW(
      "The clock of MEMBERS differs from the other members' clocks",
      "Synchronize the clock of MEMBERS, for example with `timedatectl set-ntp true`."),
  MEMBER_RESTARTED(
      "MEMBERS restarted after a crash",
      "Read the log from before the restart (`journalctl -u balsa`, `kubectl logs --previous`). If it just ends, look for an out-of-memory kill or a power failure."),

  // Symptoms of the faults above.
  QUORUM_LOST(
      "No majority of the voters is available, so writes fail",
      "Bring back MEMBERS, or ask them: `balsactl doctor --endpoints=URL`. They may still serve, or have the latest writes. Only if you have seen that their data is lost, follow docs/store/restore.md."),
  NO_LEADER(
      "The cluster has no leader, so writes fail",
      "Resolve the other findings first. If there are none, the members' logs say what they wait for."),
  MEMBER_NOT_STARTED(
      "A member was added, but hasn't started",
      "Start it with --initial-cluster-state=existing, or remove it with `balsactl member remove MEMBERS`."),
  MEMBER_STARTING(
      "The start of MEMBERS isn't complete",
      "Wait while the data is copied. If this lasts, the log of MEMBERS says what is missing."),
  MEMBER_LAGS(
      "MEMBERS can't keep up with the leader",
      "Check the CPU, disk and network of MEMBERS. If the log reports a snapshot transfer, wait for its end."),
  CLIENTS_REJECTED(
      "A limit refuses clients on MEMBERS",
      "Search the log of MEMBERS for `limit`: each line names the client and the remedy."),
  LEADER_UNSTABLE(
      "The leader changes often",
      "Unless you have restarted members or moved the leader, check their disks, CPUs and network, or raise --election-timeout on all of them."),

  // Risks that clients don't notice yet.
  DATA_KEPT(
      "A repair of MEMBERS has kept data with writes that the cluster may have lost",
      "If disks have returned to older copies, restart all clients that watch or cache, and follow 'Rescue writes from the kept folders' in docs/store/replace-member.md. This finding ends when the kept folders are gone."),
  MEMBER_REPAIRED(
      "The data of MEMBERS was damaged, and is replaced by a copy",
      "Check the disk and the memory of MEMBERS, for example with `dmesg` and `smartctl`. The log says what was damaged."),
  BACKUP_FAILING(
      "The backup fails on MEMBERS",
      "Check that the archive is reachable, writable and has room, and the --balsa-backup-* flags of MEMBERS. Archiving then continues by itself."),
  BACKUP_LAGS(
      "The latest writes may be missing from the backup",
      "Check the connection from the leader to the archive, and run `balsactl backup status`."),
  STANDBY_LAGS(
      "This standby cluster is behind its source",
      "Check that the balsactl process which follows the source runs, and read its output."),
  LEASES_HELD(
      "An interrupted promotion keeps leases from expiring",
      "Repeat `balsactl standby promote --planned`. If the former cluster is stopped for good, run `balsactl standby promote --force`."),
  CERTIFICATE_UNUSABLE(
      "A certificate file of MEMBERS can't be loaded",
      "Put a readable certificate and its matching key in place before you restart MEMBERS."),
  CERTIFICATE_EXPIRING(
      "A certificate of MEMBERS expires soon",
      "Replace the certificate and key files of MEMBERS; they are reloaded without a restart."),
  VERSIONS_DIFFER(
      "The members run different releases",
      "Finish the upgrade, one member at a time. `balsactl upgrade status` lists the releases."),
  SETTINGS_DIFFER(
      "Flags that all members should share differ on MEMBERS",
      "Give all members the same values, and restart one at a time. During such a change, this warning is expected."),
  UPGRADE_UNFINALIZED(
      "An upgrade isn't finalized",
      "When you trust the new release, run `balsactl upgrade finalize`. It can't be undone."),

  // Faults that only a client can observe, and no member.
  OTHER_CLUSTER(
      "An endpoint belongs to another cluster",
      "Take that endpoint out of the clients' lists. If its member should be in this cluster, stop it, keep its data directory, and follow docs/store/replace-member.md."),
  ENDPOINT_UNREACHABLE(
      "An endpoint doesn't answer this client",
      "If its member runs, check --listen-client-urls, and open the client port (usually 2379) in the firewall or network policy.");

  private static final String REPLACEMENT =
      "If a machine is lost for good and a majority still works, replace its member: run `balsactl member remove NAME`, then `balsactl member join` on the new machine.";

  private final String summary;
  private final String remedy;

  Cause(String summary, String remedy) {
    this.summary = summary;
    this.remedy = remedy;
  }

  /** Returns the name in reports, metrics and the troubleshooting guide. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Whether the condition can last for weeks and explains no outage, so that critical findings precede it. */
  boolean isChronic() {
    return switch (this) {
      case DISK_ALMOST_FULL, QUOTA_ALMOST_REACHED, PREFIX_QUOTA, CLOCK_SKEW -> true;
      default -> false;
    };
  }

  static Cause of(Finding finding) {
    return valueOf(finding.getCause().toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Returns a finding with this cause's public summary and remedy. It reveals only the severity and the members' names. */
  Finding.Builder finding(Severity severity, List<String> members) {
    String names = Words.list(members);
    return Finding.newBuilder()
        .setCause(label())
        .setSeverity(severity)
        .addAllMembers(members)
        .setSummary(summary.replace("MEMBERS", names))
        .setRemedy(remedy.replace("MEMBERS", names));
  }
}
