package io.balsa.raft.server.host;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.RestoredState;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;

/**
 * What the stores have of a closed replica.
 *
 * @param whole all its entries
 * @param committed the entries that it knows to be committed. A replica stores this knowledge only from time to time
 * @param membership the newest one, committed or not
 */
record StoredLog(History whole, History committed, MembershipEntry membership) {
  /** Reads the first entry of each term. Blocks. */
  static StoredLog read(GroupId group, LogStore store, SnapshotStore snapshots) {
    RestoredState log = store.open(group);
    Lineage lineage = Lineage.of(log, index -> store.read(group, index, index + 1, 1).getFirst());
    History whole = new History(lineage, log.lastIndex());
    MembershipEntry membership = log.membershipAt(log.lastIndex());
    EntryId hint = log.hardState().commitHint();
    long committed = Math.max(log.base().index(), has(log, hint) ? hint.index() : 0);
    History saved;
    try {
      saved = snapshots.latest(group).map(History::of).orElse(History.NONE);
    } catch (DataCorruptionException e) {
      saved = whole; // The snapshot may have shown that any entry is committed.
    }
    if (whole.contains(saved)) {
      committed = Math.max(committed, saved.index());
    } else if (saved.contains(whole)) { // A snapshot can be stored before the entries are.
      return new StoredLog(saved, saved, membership);
    }
    return new StoredLog(whole, whole.through(committed), membership);
  }

  private static boolean has(RestoredState log, EntryId entry) {
    return entry.index() <= log.lastIndex()
        && log.termStarts().stream()
            .filter(start -> start.index() <= entry.index())
            .reduce((earlier, later) -> later)
            .filter(start -> start.term() == entry.term())
            .isPresent();
  }
}
