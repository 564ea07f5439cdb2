package io.balsa.kv.state.history;

import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.range.RangeCache;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.StoreSnapshot;

/**
 * The state that is visible to readers: a snapshot of the store after a batch, with the log position and revisions of
 * that snapshot. Opening a view costs one atomic increment and no store access. Thread-safe, and immutable except for
 * the snapshot's reference count.
 *
 * @param versionCache the cached keys of this state and of later ones
 * @param rangeCache the range responses that are cached for this state
 */
public record PublishedState(
    StoreSnapshot snapshot,
    AppliedStateRow state,
    AuthState auth,
    VersionCache versionCache,
    RangeCache rangeCache) {

  public MvccReader reader() {
    return new MvccReader(snapshot, state.revision(), state.compacted(), versionCache, false);
  }

  /** Returns a reader that never waits for the disk; see {@link StoreSnapshot#inMemory}. */
  public MvccReader memoryReader() {
    return new MvccReader(
        snapshot.inMemory(), state.revision(), state.compacted(), versionCache, false);
  }
}
