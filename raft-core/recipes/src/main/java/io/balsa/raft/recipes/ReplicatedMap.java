package io.balsa.raft.recipes;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * A replicated map; see {@link ReplicatedObjects#addMap}. Thread-safe; no method blocks. Reads are linearizable. The
 * methods fail like {@link ReplicatedObject#async}. Keys and values can't be null, and keys are compared with
 * {@code equals}.
 */
public final class ReplicatedMap<K, V> {
  private final ReplicatedObject<MapOperations<K, V>> map;
  private final MapState<K, V> state;
  private final ValueType keys;
  private final ValueType values;

  /** The changes that the listener hasn't received yet. Guarded by itself. */
  private final Map<K, Optional<V>> changed = new LinkedHashMap<>();

  ReplicatedMap(
      ReplicatedObject<MapOperations<K, V>> map,
      MapState<K, V> state,
      ValueType keys,
      ValueType values) {
    this.map = map;
    this.state = state;
    this.keys = keys;
    this.values = values;
  }

  /** Returns the previous value. */
  public CompletableFuture<Optional<V>> put(K key, V value) {
    return map.async(on -> on.put(findable(key), value));
  }

  /** Adds the key if it is absent. Returns whether it was. */
  public CompletableFuture<Boolean> putIfAbsent(K key, V value) {
    return map.async(on -> on.putIfAbsent(findable(key), value));
  }

  private K findable(K key) {
    K copy = keys.copy(key);
    if (!key.equals(copy) || key.hashCode() != copy.hashCode()) {
      throw new IllegalArgumentException(
          keys.use() + " needs equals and hashCode; instead of an array, use Bytes or a List");
    }
    return key;
  }

  /** Replaces the value if it equals the expected one, or has the same fields. Returns whether it did. */
  public CompletableFuture<Boolean> replace(K key, V expected, V value) {
    return map.async(on -> on.replace(key, expected, value));
  }

  /** Returns the removed value. */
  public CompletableFuture<Optional<V>> remove(K key) {
    return map.async(on -> on.remove(key));
  }

  public CompletableFuture<Optional<V>> get(K key) {
    return map.async(on -> on.get(key));
  }

  public CompletableFuture<Integer> size() {
    return map.async(MapOperations::size);
  }

  /** Returns a copy of the map, in the order in which the keys were added. */
  public CompletableFuture<Map<K, V>> all() {
    return map.async(MapOperations::all)
        .thenApply(
            entries -> {
              Map<K, V> copy = new LinkedHashMap<>();
              entries.forEach(entry -> copy.put(entry.key(), entry.value()));
              return copy;
            });
  }

  /**
   * Registers a listener, which receives each key that has changed on this node with its new value; the value is empty if
   * the key was removed. Several quick changes of a key can be reported as one. The listener runs on a thread that all
   * listeners share, and may block. Call this method before the node starts, and only once. A client
   * reads the whole map after each change.
   */
  public void setListener(BiConsumer<K, Optional<V>> listener) {
    state.setObserver(
        (key, value) -> {
          synchronized (changed) {
            changed.remove(key);
            changed.put(key, value);
          }
        });
    // The listener receives copies, so that it can't change the replica.
    map.addListener(
        () ->
            takeChanged()
                .forEach((key, value) -> listener.accept(keys.copy(key), value.map(values::copy))));
  }

  private Map<K, Optional<V>> takeChanged() {
    if (!map.connection().hasReplica()) {
      state.load(map.sync().all()); // reports the differences
    }
    synchronized (changed) {
      Map<K, Optional<V>> taken = new LinkedHashMap<>(changed);
      changed.clear();
      return taken;
    }
  }
}
