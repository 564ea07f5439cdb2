package io.balsa.kv.ctl.keys;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.Event;
import io.grpc.StatusRuntimeException;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * Notices that a watch has omitted deletions, as old etcd does with those of a compacted revision: the events then add up to more keys
 * than the source has, at every later revision too. Not thread-safe.
 */
final class KeyTally {
  private final LongUnaryOperator countAt;
  private final long start;

  /** Empty while the start is in the future, or the source doesn't answer. */
  private OptionalLong keysAtStart = OptionalLong.empty();

  private long added;

  /** The revision of the last event since the last check; 0 if there was none. */
  private long latest;

  private boolean awaitsEvents;

  /**
   * @param countAt asks the source for the number of watched keys at a revision, or at the current one for 0
   * @param start the revision before the first watched one
   */
  KeyTally(LongUnaryOperator countAt, long start) {
    this.countAt = countAt;
    this.start = start;
    countStart();
  }

  void add(Event event) {
    latest = event.getKv().getModRevision();
    if (event.getType() == Event.EventType.DELETE) {
      added--;
    } else if (event.getKv().getVersion() == 1) {
      added++;
    }
  }

  /**
   * Call it only between revisions, and at intervals within which a watch delivers a change.
   *
   * @throws CtlException if deletions are missing
   */
  void check() {
    if (keysAtStart.isEmpty()) {
      countStart();
      return;
    }
    boolean hasFewer;
    try {
      hasFewer = countAt.applyAsLong(latest) < keysAtStart.getAsLong() + added;
    } catch (StatusRuntimeException e) {
      hasFewer = false; // An omission lasts, so a later check finds it.
    }
    // The current revision may have deletions that are still on their way.
    if (hasFewer && (latest != 0 || awaitsEvents)) {
      throw omission("the source has fewer keys than its changes account for");
    }
    awaitsEvents = hasFewer;
    latest = 0;
  }

  private void countStart() {
    try {
      keysAtStart = OptionalLong.of(countAt.applyAsLong(start));
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.COMPACTED)) {
        throw omission("the history before revision %d was compacted".formatted(start + 1));
      }
    }
  }

  private static CtlException omission(String evidence) {
    return new CtlException(
        evidence
            + ", and etcd before 3.4.34 and 3.5.16 omits the deletions of a compacted revision. Delete the mirrored keys in the other"
            + " cluster, and start again without --rev");
  }
}
