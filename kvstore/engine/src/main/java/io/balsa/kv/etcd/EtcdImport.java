package io.balsa.kv.etcd;

import io.balsa.kv.etcd.EtcdDatabase.Compaction;
import io.balsa.kv.etcd.EtcdDatabase.StoredEvent;
import io.balsa.kv.snapshot.StateSource.Progress;
import io.balsa.kv.state.StateImporter;
import java.io.IOException;

/** Copies the history, the leases and the users of etcd's database into a new state. */
public final class EtcdImport {
  private static final int PROGRESS_EVENTS = 4096;

  private final Progress progress;
  private final long total;
  private long events;
  private long bytes;
  private long revision = 1;

  private EtcdImport(Progress progress, long total) {
    this.progress = progress;
    this.total = total;
  }

  /** Fills and finishes the state. Blocks, and reports the progress from time to time. */
  public static void run(EtcdDatabase database, StateImporter state, Progress progress)
      throws IOException {
    Compaction compaction = database.readCompaction();
    state.setAuth(database.readAuth().asImported());
    database.readLeases(state::addLease);
    EtcdImport imported = new EtcdImport(progress, database.bytes());
    database.readHistory(event -> {
      state.addEvent(event.position(), event.isDelete(), event.keyValue());
      imported.count(event);
    });
    long revision = Math.max(imported.revision, compaction.compacted());
    state.finish(revision, compaction.compacted(), compaction.removed());
  }

  private void count(StoredEvent event) {
    revision = event.position().revision();
    bytes += event.keyValue().getKey().size() + event.keyValue().getValue().size();
    if (++events % PROGRESS_EVENTS == 0) {
      progress.onProgress(Math.min(bytes, total), total);
    }
  }
}
