package io.balsa.raft;

import io.balsa.raft.driver.StoredGroups;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.membership.Epochs;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Writes to the log of a stopped group: bootstraps a group with existing state, or recovers a group that has
 * permanently lost its majority. Stateless. Use the stores on one thread, and close them before a node opens them.
 *
 * <p>A recovery and a restore start a new {@linkplain EntryId#epoch epoch}. Nodes with the old group's data can't affect the new
 * group, and consider themselves removed when they reach it. Until then, a majority of them still commits, and these commands
 * are lost. Delete their data before you add them again.
 */
public final class OfflineLog {
  private OfflineLog() {}

  /**
   * Bootstraps a group with existing state. Call this method with the same arguments on each member. A log that no host
   * has used yet bootstraps a new cluster at its first start, together with a majority of the voters. The group isn't
   * fenced: for the state of an earlier Raft group, use {@link #restore}.
   *
   * @param through the last entry that the existing state includes. The entry's term must be at least 1, and the state
   *     machine must report the entry as applied.
   * @param initial the members that bootstrap the group
   * @throws StorageException if the log isn't empty, or can't be written
   */
  public static void bootstrap(LogStore log, GroupId group, EntryId through, Membership initial) {
    SnapshotMeta base = new SnapshotMeta(through, new MembershipEntry(through, initial));
    begin(log, group, base, through.term());
  }

  /**
   * Like {@link #bootstrap}, for a state from a backup: the group continues in a new epoch.
   *
   * @param base the last entry and the time of the restored state, and the new members
   * @param epoch the latest epoch that the old group, or any group that was restored from it, is known to have had
   * @param name distinguishes this restore from others
   */
  public static void restore(
      LogStore log, GroupId group, SnapshotMeta base, long epoch, String name) {
    begin(log, group, base, Epochs.firstTermAfter(Math.max(epoch, base.last().epoch()), name));
  }

  /** Returns whether a snapshot comes from another history than the entries of a log. */
  @Internal
  public static boolean contradicts(LogStore log, GroupId group, SnapshotMeta snapshot) {
    return StoredGroups.contradicts(log, group, snapshot);
  }

  private static void begin(LogStore log, GroupId group, SnapshotMeta base, long term) {
    EntryId through = base.last();
    if (through.term() < 1 || through.index() < 1) {
      throw new IllegalArgumentException(
          "the last entry must have a term and an index of at least 1, but is " + through);
    }
    if (!log.open(group).isEmpty()) {
      throw new StorageException(group + ": the log isn't empty. Nothing was written");
    }
    HardState hardState = new HardState(term, Optional.empty());
    log.persist(
        List.of(new PersistBatch(group, 1, Optional.of(hardState), Optional.of(base), List.of())));
  }

  /**
   * Makes this node the only voter of its group, in a new epoch. The node becomes the leader as soon as it starts.
   *
   * <p>The node keeps all entries in its log, because it can't tell which of them were committed. Entries that this
   * node never received are lost, even if they were committed. A stopped host that belongs to no cluster yet bootstraps one
   * alone at its next start.
   *
   * @param lastApplied the last entry that a durable state machine has applied; empty for an in-memory state machine
   * @param data computes the application data of the new membership from the old membership
   * @return the new membership
   * @throws StorageException if this node is a witness, or if the log is empty, doesn't match the state, or can't be written
   */
  public static MembershipEntry makeOnlyVoter(
      LogStore log,
      SnapshotStore snapshots,
      GroupId group,
      NodeId self,
      Optional<EntryId> lastApplied,
      Function<Membership, Membership.Data> data) {

    return makeOnlyVoter(log, snapshots, group, self, lastApplied, data, 0);
  }

  /**
   * Makes this node the only voter of its group, like the overload without {@code knownEpoch}. Use it if the node may have missed
   * an earlier recovery.
   *
   * @param knownEpoch the highest {@linkplain EntryId#epoch epoch} that the group is known to have had. The new one is higher
   */
  public static MembershipEntry makeOnlyVoter(
      LogStore log,
      SnapshotStore snapshots,
      GroupId group,
      NodeId self,
      Optional<EntryId> lastApplied,
      Function<Membership, Membership.Data> data,
      long knownEpoch) {
    return StoredGroups.makeOnlyVoter(log, snapshots, group, self, lastApplied, data, knownEpoch);
  }
}
