package io.balsa.raft.storage.rocksdb.state;

import io.balsa.raft.model.Bytes;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The rows of one state, ordered by the unsigned bytes of their keys. Valid only in the call that receives it, and on its thread.
 * The methods throw a {@link io.balsa.raft.model.StorageException} if the disk fails; a command must not catch it.
 */
public interface View {
  Optional<Bytes> get(Bytes key);

  /** Returns a copy of the first {@code rowsMax} rows whose keys start with the prefix and are at least {@code fromKey}. */
  NavigableMap<Bytes, Bytes> scan(Bytes prefix, Bytes fromKey, int rowsMax);

  /** Visits the keys with this prefix and their values in order. Reads up to 32 rows ahead; the visitor may change rows. */
  default void forEach(Bytes prefix, BiConsumer<Bytes, Bytes> visitor) {
    NavigableMap<Bytes, Bytes> page = scan(prefix, prefix, 32);
    while (!page.isEmpty()) {
      page.forEach(visitor);
      byte[] last = page.lastKey().toByteArray();
      page = scan(prefix, Bytes.wrap(Arrays.copyOf(last, last.length + 1)), 32);
    }
  }
}
