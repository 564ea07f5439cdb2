package io.balsa.kv.state.history;

import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.rows.AppliedStateRow;
import io.balsa.kv.state.rows.Tables;
import io.balsa.kv.state.rows.UndoLog;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.StoreSnapshot;
import io.balsa.raft.model.NodeStoppedException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Provides the newest {@link PublishedState}. The apply thread publishes; any thread may read or refresh. */
public final class StatePublisher {
  private volatile @Nullable PublishedState current;

  /** Publishes a new state and takes ownership of its snapshot. */
  public void publish(PublishedState state) {
    replace(state);
  }

  /**
   * Replaces the published snapshot with a newer snapshot of the same state, so that the store can free removed
   * history. Has no effect if a new batch is being written, because publishing that batch replaces the snapshot anyway.
   */
  public synchronized void refresh(Supplier<StoreSnapshot> newer) {
    PublishedState published = requireOpen(current);
    StoreSnapshot snapshot = newer.get();
    if (!UndoLog.isUnfinished(snapshot)
        && AppliedStateRow.decode(snapshot.get(Tables.STATE)).equals(published.state())) {
      replace(
          new PublishedState(
              snapshot,
              published.state(),
              published.auth(),
              published.versionCache(),
              published.rangeCache()));
    } else {
      snapshot.close();
    }
  }

  /** Rejects new readers. Current readers may finish. */
  public void close() {
    replace(null);
  }

  private synchronized void replace(@Nullable PublishedState next) {
    PublishedState before = current;
    current = next;
    if (before != null) {
      before.snapshot().close();
    }
  }

  /** Returns the log position and revisions of the newest state without adding a reference to its snapshot. */
  public AppliedStateRow state() {
    return requireOpen(current).state();
  }

  VersionCache versionCache() {
    return requireOpen(current).versionCache();
  }

  public AuthState auth() {
    return requireOpen(current).auth();
  }

  /** Returns the newest state and adds a reference to its snapshot, which the caller must release. */
  public PublishedState retain() {
    while (true) {
      PublishedState latest = requireOpen(current);
      // tryRetain() fails only if the state was replaced after `current` was read.
      if (latest.snapshot().tryRetain()) {
        return latest;
      }
    }
  }

  /** Runs a function on the newest state. The state's snapshot is retained until the function returns. */
  public <T> T read(Function<PublishedState, T> reading) {
    PublishedState held = retain();
    try {
      return reading.apply(held);
    } finally {
      held.snapshot().close();
    }
  }

  private static PublishedState requireOpen(@Nullable PublishedState published) {
    if (published == null) {
      throw new NodeStoppedException("the state is closed");
    }
    return published;
  }
}
