package io.balsa.raft.recipes;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.recipes.format.Shape;
import io.balsa.raft.recipes.format.ValueInput;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * A replicated map; see {@link ReplicatedObjects#addMap}. Thread-safe; no method blocks. Reads are linearizable. The
 * futures fail like those of {@link ReplicatedObject}. Keys and values can't be null.
 */
public final class ReplicatedMap<K, V> {
  private final ReplicatedObjects owner;
  private final ReplicatedObject<MapOperations> map;
  private final MapState state;
  private final Shape keys;
  private final Shape values;

  /** The changes that the listeners haven't received yet. Guarded by itself. */
  private final Map<Bytes, Optional<Bytes>> changed = new LinkedHashMap<>();

  ReplicatedMap(
      ReplicatedObjects owner,
      ReplicatedObject<MapOperations> map,
      MapState state,
      Shape keys,
      Shape values) {
    this.owner = owner;
    this.map = map;
    this.state = state;
    this.keys = keys;
    this.values = values;
  }

  /** Returns the previous value. */
  public CompletableFuture<Optional<V>> put(K key, V value) {
    Bytes encodedKey = encode(keys, key);
    Bytes encodedValue = encode(values, value);
    return map.async(on -> on.put(encodedKey, encodedValue)).thenApply(this::value);
  }

  /** Adds the key if it is absent. Returns whether it was. */
  public CompletableFuture<Boolean> putIfAbsent(K key, V value) {
    return replace(key, Optional.empty(), Optional.of(value));
  }

  /** Replaces the value if it is still the expected one. Compares the encoded values. */
  public CompletableFuture<Boolean> replace(K key, V expected, V value) {
    return replace(key, Optional.of(expected), Optional.of(value));
  }

  private CompletableFuture<Boolean> replace(K key, Optional<V> expected, Optional<V> value) {
    Bytes encodedKey = encode(keys, key);
    Optional<Bytes> before = expected.map(each -> encode(values, each));
    Optional<Bytes> after = value.map(each -> encode(values, each));
    return map.async(on -> on.replace(encodedKey, before, after));
  }

  /** Returns the removed value. */
  public CompletableFuture<Optional<V>> remove(K key) {
    Bytes encodedKey = encode(keys, key);
    return map.async(on -> on.remove(encodedKey)).thenApply(this::value);
  }

  public CompletableFuture<Optional<V>> get(K key) {
    Bytes encodedKey = encode(keys, key);
    return map.async(on -> on.get(encodedKey)).thenApply(this::value);
  }

  public CompletableFuture<Integer> size() {
    return map.async(MapOperations::size);
  }

  /** Returns a copy of the map, in the order of the encoded keys. */
  public CompletableFuture<Map<K, V>> all() {
    return map.async(MapOperations::all).thenApply(this::decodeAll);
  }

  private Map<K, V> decodeAll(Map<Bytes, Bytes> encoded) {
    Map<K, V> decoded = new LinkedHashMap<>();
    encoded.forEach((key, value) -> decoded.put(decode(keys, key), decode(values, value)));
    return decoded;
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
    map.addListener(
        () ->
            takeChanged()
                .forEach((key, value) -> listener.accept(decode(keys, key), value(value))));
  }

  private Map<Bytes, Optional<Bytes>> takeChanged() {
    if (owner.isClient()) {
      state.load(new TreeMap<>(map.sync().all())); // reports the differences
    }
    synchronized (changed) {
      Map<Bytes, Optional<Bytes>> taken = new LinkedHashMap<>(changed);
      changed.clear();
      return taken;
    }
  }

  private Bytes encode(Shape shape, Object value) {
    return owner.machine().encodeValue(shape, value);
  }

  private Optional<V> value(Optional<Bytes> encoded) {
    return encoded.map(value -> decode(values, value));
  }

  @SuppressWarnings("unchecked") // The shape belongs to this type.
  private static <T> T decode(Shape shape, Bytes encoded) {
    Object value = shape.read(new ValueInput(encoded));
    if (value == null) {
      throw new IllegalArgumentException("a replicated map contains null");
    }
    return (T) value;
  }
}
