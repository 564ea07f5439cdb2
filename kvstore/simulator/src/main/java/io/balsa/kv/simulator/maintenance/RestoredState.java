package io.balsa.kv.simulator.maintenance;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.Revisions;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.List;

/** Compares a state that was restored from a backup with the history of the cluster that saved it. */
final class RestoredState {
  static final String PROPERTY = "CompleteBackup";

  /** As both ends of a range, all keys. */
  static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  /** The number of old revisions that are read, besides the oldest. */
  private static final int SAMPLES = 4;

  private final StoreRun run;
  private final History history;
  private final Backup backup;

  RestoredState(StoreRun run, Backup backup) {
    this.run = run;
    this.history = run.cluster().history();
    this.backup = backup;
  }

  /** Checks a state whose new history, if it gets one, hasn't begun. */
  void check(KvStateMachine state) {
    long saved = state.events().currentRevision();
    run.check(
        backup.revisionMin() <= saved && saved <= history.revision(),
        PROPERTY,
        "a backup at revision %d or later is restored at %d",
        backup.revisionMin(),
        saved);
    List<KeyValue> keys = history.range(ALL, ALL, saved);
    compare("the keys", read(state, 0), keys);
    for (LeaseRecord lease : state.leases().all()) {
      List<ByteString> attached =
          keys.stream().filter(kv -> kv.getLease() == lease.id()).map(KeyValue::getKey).toList();
      compare(
          "the keys of a lease", state.leases().keys(lease.id(), ResultMemory.UNLIMITED), attached);
    }
    backup
        .accounts()
        .ifPresent(accounts -> compare("the accounts", Backup.Accounts.of(state), accounts));
    long compacted = state.events().compactedRevision();
    run.check(
        compacted <= history.compacted(),
        PROPERTY,
        "the restore has compacted revision %d",
        compacted);
    checkHistory(state, Math.max(1, compacted), saved);
  }

  private void checkHistory(KvStateMachine state, long oldest, long newest) {
    for (long revision = oldest; revision < newest; revision += 1 + (newest - oldest) / SAMPLES) {
      compare(
          "the keys at revision " + revision,
          read(state, revision),
          history.range(ALL, ALL, revision));
    }
    for (long revision = oldest + 1; revision <= newest; revision++) {
      compare(
          "the events",
          Revisions.read(state.events(), revision, revision, true),
          List.of(new RevisionEvents(revision, history.events(revision))));
    }
  }

  private static List<KeyValue> read(KvStateMachine state, long revision) {
    try (ReadView view = state.view()) {
      return view.range(
              RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build())
          .getKvsList();
    }
  }

  private void compare(String what, Object restored, Object expected) {
    run.check(
        restored.equals(expected),
        PROPERTY,
        "a snapshot restores %s as %s instead of %s",
        what,
        restored,
        expected);
  }
}
