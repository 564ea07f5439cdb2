package io.balsa.raft.objects;

import java.util.List;
import java.util.Optional;

/** The operations of a replicated map. */
interface MapOperations<K, V> {
  record Entry<K, V>(K key, V value) {}

  /** Sets the key's value, and returns the previous one. */
  Optional<V> put(K key, V value);

  /** Removes the key, and returns its previous value. */
  Optional<V> remove(K key);

  boolean putIfAbsent(K key, V value);

  boolean replace(K key, V expected, V value);

  @Query
  Optional<V> get(K key);

  @Query
  int size();

  @Query
  List<Entry<K, V>> all();

  @Query
  List<Entry<K, V>> withKey(K key);

  /** Returns the entries whose keys begin with the prefix. The keys must be strings. */
  @Query
  List<Entry<K, V>> withPrefix(String prefix);
}
