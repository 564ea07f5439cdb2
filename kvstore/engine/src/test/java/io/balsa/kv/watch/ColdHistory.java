package io.balsa.kv.watch;

import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.history.HistoryBatch;
import io.balsa.kv.state.rows.HistoryPosition;
import io.balsa.kv.state.store.DiskReadException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A history of which only a part is in memory. */
record ColdHistory(EventSource all, BooleanSupplier isCold, boolean mayReadDisk)
    implements EventSource {
  ColdHistory(EventSource all, BooleanSupplier isCold) {
    this(all, isCold, true);
  }

  @Override
  public EventSource inMemory() {
    return new ColdHistory(all, isCold, false);
  }

  private EventSource rows() {
    if (!mayReadDisk && isCold.getAsBoolean()) {
      throw new DiskReadException();
    }
    return all;
  }

  @Override
  public HistoryBatch read(
      HistoryPosition from, long throughRevision, EventFilter filter, int rowsMax, long bytesMax) {
    return rows().read(from, throughRevision, filter, rowsMax, bytesMax);
  }

  @Override
  public @Nullable KeyValue readVersion(HistoryPosition position) {
    return rows().readVersion(position);
  }

  @Override
  public long currentRevision() {
    return all.currentRevision();
  }

  @Override
  public long compactedRevision() {
    return all.compactedRevision();
  }

  @Override
  public AuthState auth() {
    return all.auth();
  }

  @Override
  public void keepValue(KeyValue written, int sub) {
    all.keepValue(written, sub);
  }
}
