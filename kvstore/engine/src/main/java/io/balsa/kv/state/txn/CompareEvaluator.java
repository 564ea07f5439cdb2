package io.balsa.kv.state.txn;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.model.ValueOrder;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.Compare.CompareTarget;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.mvcc.VersionCursor;
import io.balsa.kv.state.store.OrderedReader.Direction;

/** Evaluates a compare: {@code <stored value> <operator> <given value>} must hold for every key in the range. */
final class CompareEvaluator {
  private CompareEvaluator() {}

  /** @throws io.balsa.kv.api.KvException for a compare without a key */
  static boolean holds(Compare compare, MvccReader reader, ResultMemory scans) {
    if (compare.getKey().isEmpty()) {
      throw KvError.EMPTY_KEY.exception();
    }
    boolean isEmpty = true;
    boolean needsValue = compare.getTarget() == CompareTarget.VALUE;
    try (VersionCursor cursor =
        reader.latest(compare.getKey(), compare.getRangeEnd(), Direction.UP)) {
      while (cursor.next()) {
        isEmpty = false;
        KeyValue stored = needsValue ? cursor.read() : cursor.readWithoutValue();
        scans.onRow();
        scans.onValue(stored.getValue().size());
        if (!holdsFor(compare, stored)) {
          return false;
        }
      }
    }
    return !isEmpty || holdsForMissingKey(compare);
  }

  /** A missing key has version, revisions and lease 0, and every compare of its value is false. */
  private static boolean holdsForMissingKey(Compare compare) {
    return compare.getTarget() != CompareTarget.VALUE
        && holdsFor(compare, KeyValue.getDefaultInstance());
  }

  private static boolean holdsFor(Compare compare, KeyValue stored) {
    int order = order(compare, stored);
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNRECOGNIZED -> true;
    };
  }

  /** Compares the field that the request's target selects. An unset field of the request counts as 0 or empty. */
  private static int order(Compare compare, KeyValue stored) {
    return switch (compare.getTarget()) {
      case VERSION -> Long.compare(stored.getVersion(), compare.getVersion());
      case CREATE -> Long.compare(stored.getCreateRevision(), compare.getCreateRevision());
      case MOD -> Long.compare(stored.getModRevision(), compare.getModRevision());
      case LEASE -> Long.compare(stored.getLease(), compare.getLease());
      case VALUE -> ValueOrder.compare(stored.getValue(), compare.getValue());
      case UNRECOGNIZED -> 0;
    };
  }
}
