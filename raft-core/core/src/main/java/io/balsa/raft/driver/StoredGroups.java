package io.balsa.raft.driver;

import io.balsa.raft.identity.DirectoryStateCodec;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.protocol.bootstrap.Bootstrap;
import io.balsa.raft.protocol.bootstrap.DirectoryState;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.protocol.membership.Epochs;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;

/**
 * Lists, deletes and recovers the replicas in a host's stores. Any thread may list them; the host serializes the other calls for each group.
 *
 * <p>One atomic write replaces the log with a tombstone, and decides the deletion. The snapshots are deleted afterwards,
 * and again at each start. In the other order, a crash could leave a compacted log without its snapshot.
 */
public final class StoredGroups {
  private final HostDriver driver;
  private final HostContext host;

  /** The groups with a tombstone in the log store, which can be read without blocking. */
  private final SortedSet<GroupId> deleted = new ConcurrentSkipListSet<>();

  StoredGroups(HostDriver driver, HostContext host) {
    this.driver = driver;
    this.host = host;
  }

  /** Reads from the log store which groups were deleted, and finishes the deletions that a crash has interrupted. */
  void recover() {
    host.logStore()
        .groups()
        .forEach((group, state) -> {
          if (state.isTombstone()) {
            deleted.add(group);
          }
        });
    deleted().forEach(this::deleteSnapshots);
  }

  private void deleteSnapshots(GroupId group) {
    host.snapshotStore().delete(group);
    host.snapshotStore().deletePartial(group);
  }

  public SortedSet<GroupId> deleted() {
    // Copies through a list, because TreeSet's constructor fails if the set shrinks concurrently.
    return new TreeSet<>(List.copyOf(deleted));
  }

  void onOpened(GroupId group) {
    deleted.remove(group);
  }

  /** Deletes a closed replica. Blocks. */
  void delete(GroupId group) {
    HardState tombstone = host.logStore().open(group).hardState().tombstone();
    PersistBatch batch =
        new PersistBatch(
            group, 1, Optional.of(tombstone), Optional.of(SnapshotMeta.NONE), List.of());
    driver.await(host.writer().write(batch));
    deleted.add(group);
    try {
      deleteSnapshots(group);
    } catch (StorageException e) {
      // Stops the host: the replica must not be reopened while a power failure could bring its old
      // snapshot back.
      host.failStop().fail(host.names().of(group) + ": can't delete the snapshots", e);
      throw e;
    }
  }

  /** Returns the log store for a closed group. Its writes go through the host's writer, and block until they are durable. */
  LogStore logOfClosedGroup() {
    return new ClosedGroupLog(host.logStore(), batch -> driver.await(host.writer().write(batch)));
  }

  /** Returns whether a snapshot and a log have different entries at the last index that both include. */
  public static boolean contradicts(LogStore log, GroupId group, SnapshotMeta snapshot) {
    RestoredState restored = log.open(group);
    long common = Math.min(snapshot.index(), restored.lastIndex());
    Lineage own = Lineage.of(restored, index -> log.read(group, index, index + 1, 1).getFirst());
    return Lineage.differ(own.nonceAt(common), Lineage.decode(snapshot.lineage()).nonceAt(common));
  }

  /** Makes this node the only voter of a group that has lost its majority; see {@link io.balsa.raft.OfflineLog#makeOnlyVoter}. */
  public static MembershipEntry makeOnlyVoter(
      LogStore log,
      SnapshotStore snapshots,
      GroupId group,
      NodeId self,
      Optional<EntryId> lastApplied,
      Function<Membership, Membership.Data> data,
      long knownEpoch) {
    RestoredState restored = log.open(group);
    if (restored.lastIndex() == 0 && restored.base().equals(SnapshotMeta.NONE)) {
      throw new StorageException(
          group + ": the log is empty and can't be recovered. Nothing was written");
    }
    GroupRecovery recovery =
        GroupRecovery.plan(group, restored, snapshots.latest(group), lastApplied, Membership.NONE);
    RestoredState recovered = recovery.log();
    Membership old = recovered.membershipAt(recovered.lastIndex()).membership();
    if (old.isWitness(self)) {
      throw new StorageException(
          group + ": a witness has no data. Recover another member. Nothing was written");
    }
    bootstrapAloneIfUndecided(log);
    recovery.write().map(List::of).ifPresent(log::persist);
    long term =
        Epochs.firstTermAfter(
            Math.max(knownEpoch, Epochs.of(recovered.hardState().term())), self.value());
    EntryId id = new EntryId(term, recovered.lastIndex() + 1);
    long timeMillis = recovery.timeAt(log, group, recovered.lastIndex());
    Membership soleVoter =
        Membership.ofVoters(List.of(self))
            .withEndpoints(old.endpoints())
            .withVersions(old.versions())
            .withData(data.apply(old));
    log.persist(
        List.of(
            new PersistBatch(
                group,
                1,
                Optional.of(new HardState(term, Optional.of(self))),
                Optional.empty(),
                List.of(Entry.membership(id, soleVoter).withTime(timeMillis)))));
    return new MembershipEntry(id, soleVoter);
  }

  /**
   * Makes a host that belongs to no cluster yet bootstrap one alone, instead of waiting for the other first hosts. Must run
   * before the new membership is written: otherwise, a crash could leave a leader that belongs to no cluster, and that no node
   * can join.
   */
  private static void bootstrapAloneIfUndecided(LogStore log) {
    log.readIdentity()
        .map(DirectoryStateCodec::decode)
        .filter(old -> !old.isDecided())
        .map(old -> DirectoryState.unused(old.node(), old.directory(), old.origin()))
        .map(blank -> Bootstrap.begin(blank, new TreeSet<>(List.of(blank.node()))))
        .map(DirectoryStateCodec::encode)
        .ifPresent(log::writeIdentity);
  }
}
