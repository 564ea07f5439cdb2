package io.balsa.raft;

import io.balsa.raft.driver.StoredGroups;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Writes to the log of a stopped group: bootstraps a group with existing state, or recovers a group that has
 * permanently lost its majority. Stateless. Use the stores on one thread, and close them before a node opens them.
 *
 * <p>These operations bypass Raft's safety guarantees. The caller must ensure that no other node of the old group can
 * ever reach this node again, for example by changing the cluster id or the addresses.
 */
public final class OfflineLog {
  /*
   * Why isolation matters: suppose that node A of a three-node group becomes the only voter, and then commits entries
   * alone. If B and C return, they are a majority of the old group and also commit entries. When A connects to B and C,
   * committed entries of one side are overwritten.
   */
  private OfflineLog() {}

  /**
   * Bootstraps a group with existing state. Call this method with the same arguments on each member. The first election
   * then needs only a majority of the voters, whereas a group that is bootstrapped with {@code initialVoters} waits for
   * all of them.
   *
   * @param through the last entry that the existing state includes. The entry's term must be at least 1, and the state
   *     machine must report the entry as applied.
   * @param initial the members that bootstrap the group
   * @throws StorageException if the log isn't empty, or can't be written
   */
  public static void bootstrap(LogStore log, GroupId group, EntryId through, Membership initial) {
    bootstrap(log, group, through, 0, initial);
  }

  /** Bootstraps a group whose state depends on {@link Entry#timeMillis}: no entry will be earlier than {@code timeMillis}. */
  public static void bootstrap(
      LogStore log, GroupId group, EntryId through, long timeMillis, Membership initial) {
    if (through.term() < 1 || through.index() < 1) {
      throw new IllegalArgumentException(
          "the last entry must have a term and an index of at least 1, but is " + through);
    }
    MembershipEntry membership = new MembershipEntry(through, initial);
    if (!log.open(group).isEmpty()) {
      throw new StorageException(group + ": the log isn't empty. Nothing was written");
    }
    HardState hardState = new HardState(through.term(), Optional.empty());
    SnapshotMeta base = new SnapshotMeta(through, membership, timeMillis);
    log.persist(
        List.of(new PersistBatch(group, 1, Optional.of(hardState), Optional.of(base), List.of())));
  }

  /**
   * Makes this node the only voter of its group. The node becomes the leader as soon as it starts.
   *
   * <p>The node keeps all entries in its log, because it can't tell which of them were committed. Entries that this
   * node never received are lost, even if they were committed.
   *
   * @param lastApplied the last entry that a durable state machine has applied; empty for an in-memory state machine
   * @param data computes the application data of the new membership from the old membership
   * @return the new membership
   * @throws StorageException if the log is empty, doesn't match the state, or can't be written
   */
  public static MembershipEntry makeOnlyVoter(
      LogStore log,
      SnapshotStore snapshots,
      GroupId group,
      NodeId self,
      Optional<EntryId> lastApplied,
      Function<Membership, Membership.Data> data) {
    Consumer<PersistBatch> writer = batch -> log.persist(List.of(batch));
    return StoredGroups.makeOnlyVoter(
        log, writer, snapshots, group, self, lastApplied, data, term -> term + 1);
  }
}
