package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.state.history.StatePublisher;
import io.balsa.kv.state.rows.Alarms;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.kv.state.rows.LeaseTable;
import io.balsa.kv.state.rows.SeekableKeys;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A view of the existing leases. Thread-safe; each call reads the newest applied state. After the state machine is
 * closed, all methods throw {@link io.balsa.raft.model.NodeStoppedException}.
 */
public final class LeaseView {
  private final StatePublisher publisher;
  private final Supplier<Alarms> alarms;

  LeaseView(StatePublisher publisher, Supplier<Alarms> alarms) {
    this.publisher = publisher;
    this.alarms = alarms;
  }

  /** Whether leases may expire. Not in a standby cluster, because clients renew them in the followed cluster. */
  public boolean mayExpire() {
    return !alarms.get().isStandby();
  }

  /** See {@link Alarms#renewalRefusal}. */
  public Optional<KvError> renewalRefusal() {
    return alarms.get().renewalRefusal();
  }

  /** Whether a renewal needs a permission, because authentication is enabled. */
  public boolean needsPermissions() {
    return publisher.auth().enabled();
  }

  /** The {@linkplain LeaseTable#clockMillis lease clock}. */
  public long clockMillis() {
    return publisher.read(now -> LeaseTable.clockMillis(now.snapshot()));
  }

  public Optional<LeaseRecord> lookup(long id) {
    return publisher.read(now -> Optional.ofNullable(LeaseTable.find(now.snapshot(), id)));
  }

  /** The keys attached to a lease, in key order; empty for an unknown lease. */
  public List<ByteString> keys(long id, ResultMemory memory) {
    return publisher.read(now -> LeaseTable.keys(now.snapshot(), id, memory));
  }

  /** Runs a check on the keys of a lease, all in the same state. */
  public void checkKeys(long id, Consumer<SeekableKeys> check) {
    var _ =
        publisher.read(now -> {
          check.accept(LeaseTable.seekableKeys(now.snapshot(), id));
          return true;
        });
  }

  /** All leases, ordered by unsigned id. */
  public List<LeaseRecord> all() {
    return all(ResultMemory.UNLIMITED, 0);
  }

  /**
   * Like {@link #all()}.
   *
   * @param leaseBytes the memory to reserve for each lease
   */
  public List<LeaseRecord> all(ResultMemory memory, long leaseBytes) {
    return publisher.read(now -> LeaseTable.all(now.snapshot(), memory, leaseBytes));
  }

  /** The number of leases. Reads all of them. */
  public long count() {
    return publisher.read(now -> LeaseTable.count(now.snapshot()));
  }
}
