package io.balsa.raft.server.problem;

import io.balsa.raft.model.Internal;

/**
 * The kinds of {@link Problem}. Later releases may add constants, so give a {@code switch} a default. A problem has the hosts,
 * the group and the endpoints that its sentence names. The troubleshooting guide lists the remedies.
 */
public enum Cause {
  // A sentence may contain {host}, {hosts}, {group}, {endpoint}, {endpoints}, {detail}, and
  // {process} for a host with its endpoint. The names of the constants are sent between hosts and
  // clients, so never rename one.

  // The cluster as a whole.
  NO_HOST_ANSWERS(
      "no host of a cluster answers. If this is a new installation, call bootstrap: {detail}"),
  CLUSTER_STARTING("the cluster is starting, which needs a majority of its first hosts"),
  /** No host that answers knows the cluster's hosts and groups. The endpoints are the seeds that don't answer. */
  METADATA_MISSING("the cluster is starting, or has lost its metadata. {detail}"),
  /** The hosts are those of all sides except the first. */
  RECOVERIES_DIFFER(
      "{detail} follow different recoveries. Keep one side, and start the other hosts with empty directories"),
  UNBALANCED("the groups aren't spread evenly yet"),

  // A host gives no report.
  /** Another host has found that no process listens at the endpoint. */
  HOST_DOWN("{process}: {detail}. It is down; start it"),
  /** There is no answer, and no evidence that the host has stopped. */
  HOST_UNREACHABLE("{process}: {detail}. It can't be reached, but may be running"),
  HOST_STARTING("{process}: is starting or stopping"),
  HOST_WITHOUT_CLUSTER(
      "{process}: belongs to no cluster yet. To join one, its seeds must name a running host"),
  OTHER_HOST_ANSWERS("{process}: another host answers there"),
  /** The first endpoint is that of the host. Another cluster also answers at the further ones. */
  OTHER_CLUSTER(
      "{process}: {detail}. Correct the address. If the other cluster's data isn't needed, stop all of {endpoints}, and start them with empty directories"),
  HOST_WITHOUT_ENDPOINT("{host} has no endpoint since a move. If it is gone, remove it"),

  // A host's directory and addresses.
  VOLUME_MISSING(
      "{host} has voted with another directory. Mount its volume. If the data is lost, restart it with "
          + Cause.REFILL_SETTING),
  HOST_WITHOUT_METADATA(
      "{host} has no metadata. Unless the cluster is new, its seeds must name a running host with data"),
  HOST_BEHIND(
      "{host} hasn't caught up with the metadata. With an empty directory, its seeds must name a running host"),
  DIRECTORY_NOT_ADMITTED("{host} has a new directory, which not all groups have admitted yet"),
  RECOVERY_MISSED("{host} has missed a recovery; call recover again"),
  VOTERS_UNKNOWN("{host} has missed the addition of {detail}. Its seeds must name them"),
  /** The endpoint is where the host's directory runs. */
  SEEDS_INCOMPLETE("{process} doesn't know where all hosts run. Its seeds must name {detail}"),
  MOVE_UNRECORDED("{host} has moved, and waits until the metadata has the endpoints of its seeds"),
  ENDPOINT_DIFFERS(
      "{host} runs at {endpoint}, but the cluster looks for it at {detail}. Correct its seeds, or call addHost"),
  EMPTY_DUPLICATE("two processes answer as {host}, and the one at {endpoint} has no data. Stop it"),
  STALE_DUPLICATE("two processes answer as {host}, and {detail}. Stop the one at {endpoint}"),
  DUPLICATES_DIFFER(
      "two processes answer as {host}, and {detail}. Stop the one whose data you give up"),
  /** A process with a stopped replica isn't among the cluster's hosts. */
  STRAY_HOST(
      "{host} is no host of the cluster. Stop it. To add {host}, start it with an empty directory"),

  // Hosts that join or leave.
  HOST_NOT_ADDED("{host} isn't a host yet"),
  HOST_NOT_LEAVING("{host} isn't leaving yet"),
  HOST_LEAVING("{host} is leaving"),
  LEAVING_WITHOUT_SUCCESSOR(
      "{host} is leaving, but no host can take its replicas. Add one, or lower the number of replicas"),
  LEAVING_WITH_DELETED_GROUP(
      "{host} is leaving, but may still serve the deleted group {group}. If it stays down for good, name it as lost in recover"),
  LEAVING_WITH_FAILED_GROUP(
      "{host} is leaving, but keeps data of the failed group {group}. Mend or delete this group"),

  // A group has no leader that answers.
  /** All voters answer. */
  NO_LEADER("{group} has no leader. If this lasts while all hosts with data run, call recover"),
  /** The hosts are down, or run without the group. They may still have their data. */
  VOTERS_DOWN("{group} has no leader, and its voters {hosts} don't take part. Start them"),
  /** The hosts are silent, so nothing is known about them. */
  VOTERS_UNREACHABLE(
      "{group} has no leader that answers. {hosts} can't be reached, and may still serve it. Check them and the network"),
  /** The hosts answer with other directories, and the remaining voters are no majority. */
  MAJORITY_LOST(
      "{group} has no leader. {hosts} have lost their data. If no majority with data can return, call recover"),
  LEADER_ELSEWHERE(
      "{group} has no leader that answers. The directory of {host} leads it at another address; move it back"),
  /** A replica has just served a linearizable read. */
  LEADER_UNREACHABLE("{group} serves, but its leader {host} gives no report"),

  // Other problems of a group.
  GROUP_MISSING("the group {group} doesn't exist yet; if it is archived, restore it"),
  GROUP_FAILED(
      "{group} has failed on {hosts}. Correct the cause and restart them, or delete the group"),
  IMPORT_AWAITED(
      "{group} waits for its import on {host}. If that was interrupted, repeat it, or delete the group"),
  GROUP_MOVING("{group} is moving to {hosts}"),
  MOVE_REVERTED(
      "the move of {group} to {host} was reverted, because the replica stopped there. See this host's log. It gets no further share until its restart, or for ten minutes"),
  REPLICAS_BEHIND("{hosts} haven't caught up with {group}"),
  HANDING_OVER("{host} is handing {group} over to {detail}"),
  PLACES_ON_REMOVED_HOSTS(
      "{group} still has places on the removed hosts {hosts}. If no host can take them, add one, or lower the number of replicas"),
  LEADER_IS_NO_HOST("{host} leads {group}, but isn't a host. Add it"),
  DELETION_PENDING("{hosts} haven't stopped the deleted group {group}"),
  HISTORY_LOST("each replica of {group} has diverged: {detail}"),

  // A declared group doesn't exist.
  GROUP_UNDECLARED("the group {group} doesn't exist, because {hosts} don't declare it"),
  GROUP_DELETED(
      "the group {group} is declared, but was deleted. Undelete, restore or create it, or remove its declaration"),
  /** The deleted group's data doesn't expire meanwhile. */
  GROUP_REDECLARED(
      "the deleted group {group} is declared again. Call undeleteGroup for its former data, or createGroup for an empty group"),
  IMPORT_MISSING("the group {group} doesn't exist until a host imports it"),

  // Archives and restores.
  ARCHIVE_FAILING("{host} can't archive {group}: {detail}"),
  ARCHIVE_GAP(
      "the archive of {group} has a gap, so moments between {detail} may not be restorable"),
  ARCHIVE_BEHIND("the archive of {group} hasn't caught up with the group. Check its archivers"),
  ARCHIVE_INCOMPLETE(
      "the archive of {group} {detail}. Let the group upload them, choose an earlier moment, or accept the loss (--accept-loss)"),
  RESTORE_BUILDING("{host} is restoring {group} from its archive"),
  RESTORE_SWITCHING("the restore of {group} is about to end"),
  /** The cluster has discarded what the restore had built. */
  RESTORE_ABANDONED("the restore of {group} has failed: {detail}"),
  REPLACEMENT_NEEDS_HOSTS("{group} can't be replaced until {hosts} answer"),
  REPLACEMENT_UNFINALIZED(
      "finalize the upgrade before you replace {group}, or delete the group before you restore it"),
  KEPT_FOR_REPLACEMENT(
      "the deleted group {group} is kept, because its replacement has never served on all its hosts. Finish the restore or import, or undelete the group"),
  KEPT_UNARCHIVED(
      "the deleted group {group} is kept, because its last commands may be missing from the archive. Undelete it to upload them"),

  // A replica.
  /** The state machine of a group that doesn't exist yet can't be opened. */
  MACHINE_FAILED("{host}: {detail}"),
  /** For a reason without a cause of its own, such as an exception in the state machine. */
  REPLICA_STOPPED(Cause.STOPPED),
  /** The host repairs the replica by itself. */
  REPLICA_DAMAGED(Cause.STOPPED),
  /** The replica was damaged again and again, and stays stopped. */
  DISK_FAILING(Cause.STOPPED),
  RESTORE_FAILED(Cause.STOPPED),
  REPLICA_STALLED("the replica of {group} on {host} is stalled: {detail}"),
  /** For a reason without a cause of its own. */
  REPLICA_INACTIVE(Cause.INACTIVE),
  /** The replica's log conflicts with that of other replicas. An empty directory gives it up. */
  HISTORY_CONFLICTS(Cause.INACTIVE),
  /** The host's disk has returned to an earlier state, so the replica doesn't vote until it has caught up, or is restarted. */
  ROLLED_BACK(Cause.INACTIVE),
  OTHER_RECOVERY(
      "{host} has followed another recovery of {group}. Start it with an empty directory"),
  REPLICA_FENCED("{host} was fenced by a lost recovery of {group}. Restart it"),
  REPLICA_DIVERGED("the replica of {group} on {host} has diverged: {detail}"),
  REPLICA_UNCOMPARED("the replica of {group} on {host} hasn't been compared with the others yet"),

  // Only a server knows these of itself.
  SERVER_STOPPED("the server has stopped"),
  HOST_NOT_JOINED(
      "{host} hasn't joined a cluster; see RaftAdmin.bootstrap and addHost, or, after a loss of data, refillEmptyDirectory"),
  HOST_SPLIT_OFF("other hosts have another history than {host}; see RaftAdmin.status"),
  REPLICA_NOT_SERVING("the replica of {group} on {host} has no leader, or hasn't caught up"),

  // A server doesn't start.
  /** The directory last ran at the problem's endpoint, and neither a move nor a fork is declared. */
  DIRECTORY_MOVED("{detail}"),
  /** The problem's host is the one to which the directory belongs. */
  DIRECTORY_OF_OTHER_HOST(
      "the log belongs to node {host}, so {detail} can't use it: it may contain votes of {host}. Start {detail} with its own directory, or with an empty one if {detail} is new"),
  DIRECTORY_IN_USE("{detail} is in use by another server"),
  LOG_MISSING(
      "{detail} is empty, although the directory has replicas. Mount its volume. If the log is lost, restart with "
          + Cause.REFILL_SETTING),
  /** The directory is damaged, and its groups haven't confirmed a quorum without it. Start it again when the others run. */
  REPAIR_NEEDS_QUORUM("{detail}"),
  /** The directory is damaged, and can't be repaired for another reason. */
  REPAIR_REFUSED("{detail}"),

  // An administrative call is refused.
  NOT_PERMITTED(
      "{host} doesn't allow administration by this client; see RaftServer.Builder.allowAdministration"),
  HOST_TOO_OLD("{host} is too old for the request; upgrade it"),
  /** The arguments don't fit the cluster, for a reason without a cause of its own. */
  INVALID_REQUEST("{detail}"),
  NO_SUCH_HOST("{host} isn't a host of the cluster"),
  NO_SUCH_FORMER_DATA("{host} has no former data named {detail}"),
  NO_SUCH_GROUP("there is no group {group}"),
  /** The hold has ended, or the name or the number is wrong. */
  NO_SUCH_HOLDER("{detail} doesn't hold this name in {group}. List the holders again"),
  REVOCATION_UNFINALIZED("{group} can't revoke a hold before finalizeUpgrade: {detail}"),
  GROUP_EXISTS("the group {group} exists, {detail}"),
  NO_MACHINE("{host} has no state machine for {group}; see RaftServer.Builder.group"),
  NO_SUCCESSOR(
      "no host can take the replicas of {host}. Call replaceHost, or lower the number of replicas"),
  CLUSTER_GONE(
      "no host of this client's cluster {detail} answers. To replace that cluster, use a new client"),

  // An administrative call waits, or can't go on.
  /** A step that needs no operator. */
  IN_PROGRESS("{detail}"),
  /** The host has accepted the request, but doesn't know its outcome. */
  UNCONFIRMED("{host}: {detail}"),
  METADATA_UNAVAILABLE("the metadata group has no leader that answers: {detail}"),
  BOOTSTRAP_WAITS("the bootstrap waits until all of {hosts} run and reach each other"),
  NAME_HELD(
      "{hosts} haven't confirmed that the former group {group} has stopped. Start them, or name them as lost in recover"),
  NAME_NOT_RELEASED(
      "former directories of {hosts} may still serve the deleted group {group}. Make sure that they never run again, and call releaseName"),
  GROUPS_UNREPORTED("{host} hasn't reported its groups since the last recovery; see the status"),
  SNAPSHOT_FAILED("not all replicas of {group} have taken a snapshot: {detail}"),
  IMPORT_FAILED("{detail}"),
  UPGRADE_UNFINALIZED("{detail}finalize the upgrade before you import {group}"),
  HOSTS_NOT_UPGRADED("{hosts} have an older version of {detail}. Upgrade them"),
  REHEARSAL_OVERDUE("{detail}"),
  REHEARSAL_FAILED("the group {group} can't finalize {detail}. Correct the cause, or go back"),
  /** {@code repairGroup} needs the name of the host whose state the group keeps. */
  STATE_UNCHOSEN("{detail}"),
  DIVERGED_AGAIN(
      "a replica of {group} has diverged again after its repair. Correct the code first; see the status"),
  VOTE_NEEDED("{group} needs the vote of {host}. Start its other voters, or replace their hosts"),

  // A recovery waits.
  HOST_SILENT("{host} doesn't answer. Start it, or name it as lost"),
  HOSTS_WITHOUT_DATA(
      "{hosts} show no data of {group}. Start them with their data, or name them as lost"),
  LEADER_STILL_HEARD("a replica of {group} still hears a leader"),
  ELECTION_POSSIBLE(
      "a majority of {group} has its data, but elects no leader. See the logs of {hosts}"),
  /** The first host has the newest log, but has diverged. The second has the newest sound one. */
  NEWEST_DIVERGED("{detail}. Name the one to give up as lost"),
  GROUP_DATA_GONE(
      "no host that answers has data of {group}. Delete the group, repeat this call, and restore the group from an archive"),
  METADATA_GONE(
      "no host that answers has data of {group}. Name such a host as a seed, or restore the groups in a new cluster"),

  /** A problem without a cause of its own, or one that a host of another release has reported. */
  OTHER("{detail}");

  /** The setting that lets the cluster refill a host, as messages name it for users of the builder and of the starter. */
  @Internal
  public static final String REFILL_SETTING =
      "RaftServer.Builder.refillEmptyDirectory() (in Spring Boot, balsa.raft.refill-empty-directory=true)";

  private static final String STOPPED = "the replica of {group} on {host} has stopped: {detail}";
  private static final String INACTIVE = "the replica of {group} on {host} takes no part: {detail}";

  private final String sentence;

  Cause(String sentence) {
    this.sentence = sentence;
  }

  String sentence() {
    return sentence;
  }
}
