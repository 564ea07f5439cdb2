package io.balsa.kv.ctl.undo;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Merge-joins sorted listings of one key range at different revisions, so that each key's versions can be compared. Stateless. */
final class KeyMerge {
  private KeyMerge() {}

  /** Calls the action for each key with its state in each of the sequences, which must be ordered by key. */
  static void forEach(
      List<Iterator<KeyValue>> sequences, Consumer<List<Optional<KeyValue>>> action) {
    var cursors =
        sequences.stream().map(keys -> Iterators.<KeyValue>peekingIterator(keys)).toList();
    while (cursors.stream().anyMatch(Iterator::hasNext)) {
      var heads = cursors.stream().filter(Iterator::hasNext).map(KeyMerge::nextKey);
      ByteString key = heads.min(ByteString.unsignedLexicographicalComparator()).orElseThrow();
      action.accept(cursors.stream().map(keys -> take(keys, key)).toList());
    }
  }

  private static ByteString nextKey(PeekingIterator<KeyValue> keys) {
    return Objects.requireNonNull(keys.peek()).getKey();
  }

  private static Optional<KeyValue> take(PeekingIterator<KeyValue> keys, ByteString key) {
    boolean isNext = keys.hasNext() && nextKey(keys).equals(key);
    return isNext ? Optional.ofNullable(keys.next()) : Optional.empty();
  }
}
