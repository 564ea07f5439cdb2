package io.balsa.kv.differential;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Recognizes responses that differ only in the order of keys with equal sort values. Stateless; thread-safe. */
final class SortTies {
  /** Go uses insertion sort up to this length, which is stable. */
  private static final int STABLE_SORT_MAX = 12;

  private SortTies() {}

  /** Returns whether two messages, including nested ones, differ only in the key order of long ranges. */
  static boolean differOnlyInOrder(Message etcd, Message balsa) {
    if (etcd.equals(balsa)) {
      return true;
    }
    if (etcd instanceof RangeResponse etcds && balsa instanceof RangeResponse balsas) {
      return haveSameKeys(etcds, balsas);
    }
    Map<FieldDescriptor, Object> etcds = etcd.getAllFields();
    Map<FieldDescriptor, Object> balsas = balsa.getAllFields();
    return etcds.keySet().equals(balsas.keySet())
        && etcds.entrySet().stream()
            .allMatch(field ->
                fieldsDifferOnlyInOrder(
                    field.getValue(), Objects.requireNonNull(balsas.get(field.getKey()))));
  }

  private static boolean fieldsDifferOnlyInOrder(Object etcd, Object balsa) {
    if (etcd instanceof Message etcds && balsa instanceof Message balsas) {
      return differOnlyInOrder(etcds, balsas);
    }
    if (etcd instanceof List<?> etcds && balsa instanceof List<?> balsas) {
      for (int i = 0; i < etcds.size() && i < balsas.size(); i++) {
        if (!fieldsDifferOnlyInOrder(etcds.get(i), balsas.get(i))) {
          return false;
        }
      }
      return etcds.size() == balsas.size();
    }
    return etcd.equals(balsa);
  }

  /** Compares the keys regardless of their order. With a limit, only their number: the last keys may differ. */
  private static boolean haveSameKeys(RangeResponse etcd, RangeResponse balsa) {
    boolean haveSameFields =
        etcd.toBuilder().clearKvs().build().equals(balsa.toBuilder().clearKvs().build());
    if (!haveSameFields
        || etcd.getCount() <= STABLE_SORT_MAX
        || etcd.getKvsCount() != balsa.getKvsCount()) {
      return false;
    }
    return etcd.getMore()
        || new HashSet<KeyValue>(etcd.getKvsList())
            .equals(new HashSet<KeyValue>(balsa.getKvsList()));
  }
}
