package io.balsa.raft.objects;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A replicated map, which is a group of its own. Thread-safe; no method blocks. Reads are linearizable by default. The
 * methods fail like {@link ReplicatedObject#async}. Keys and values can't be null, and keys are compared with
 * {@code equals}.
 */
public final class ReplicatedMap<K, V> {
  private final ReplicatedObject<MapOperations<K, V>> map;
  private final ValueType keys;

  private ReplicatedMap(ReplicatedObject<MapOperations<K, V>> map, ValueType keys) {
    this.map = map;
    this.keys = keys;
  }

  /** Like {@link #hosting(Class, Class, Codec, int)}, with {@link Codec#json()} and version 0. */
  public static Function<Path, StateMachine<Bytes>> hosting(Class<?> key, Class<?> value) {
    return hosting(key, value, Codec.json(), 0);
  }

  /**
   * Returns the state machines of a map; see {@link ReplicatedObject#hosting(Class, java.util.function.Supplier, Codec, int)}.
   *
   * @param version raise it when the keys or values gain fields. Only JSON's types can mark these with {@link Since}; with
   *     another codec, upgraded hosts refuse all changes until the upgrade is finalized. To avoid this pause, replicate an object with a
   *     new method for the new values
   */
  public static Function<Path, StateMachine<Bytes>> hosting(
      Class<?> key, Class<?> value, Codec codec, int version) {
    return TypedMachine.hosting(
        operations("map", key, value, codec),
        MapState::new,
        version,
        codec instanceof JsonCodec ? 0 : version);
  }

  /** Like {@link #of(RaftGroup, Class, Class, Codec)}, with {@link Codec#json()}. */
  public static <K, V> ReplicatedMap<K, V> of(RaftGroup group, Class<K> key, Class<V> value) {
    return of(group, key, value, Codec.json());
  }

  /** Returns the map that a group hosts. Throws an {@link InvalidConfigException} if the codec doesn't support a type. */
  public static <K, V> ReplicatedMap<K, V> of(
      RaftGroup group, Class<K> key, Class<V> value, Codec codec) {
    Operations<MapOperations<K, V>> operations = operations(group.name(), key, value, codec);
    return new ReplicatedMap<>(
        new ReplicatedObject<>(group, operations),
        operations.types().of(key, "a key of " + group.name()));
  }

  @SuppressWarnings("unchecked") // A class literal has no type arguments.
  private static <K, V> Operations<MapOperations<K, V>> operations(
      String name, Class<K> key, Class<V> value, Codec codec) {
    Class<MapOperations<K, V>> type = (Class<MapOperations<K, V>>) (Class<?>) MapOperations.class;
    return new Operations<>(name, type, new ValueType.Factory(codec, Map.of("K", key, "V", value)));
  }

  /** Sets the key's value, and returns the previous one. */
  public CompletableFuture<Optional<V>> put(K key, V value) {
    return map.async(on -> on.put(findable(key), value));
  }

  /** Adds the entry if the key is absent. Returns whether it was added. */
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

  /** Removes the key, and returns its previous value. */
  public CompletableFuture<Optional<V>> remove(K key) {
    return map.async(on -> on.remove(key));
  }

  public CompletableFuture<Optional<V>> get(K key) {
    return get(ReadMode.LINEARIZABLE, key);
  }

  public CompletableFuture<Optional<V>> get(ReadMode mode, K key) {
    return map.async(mode, on -> on.get(key));
  }

  public CompletableFuture<Integer> size() {
    return size(ReadMode.LINEARIZABLE);
  }

  public CompletableFuture<Integer> size(ReadMode mode) {
    return map.async(mode, MapOperations::size);
  }

  /** Returns a copy of the map, in the order in which the keys were added. */
  public CompletableFuture<Map<K, V>> all() {
    return all(ReadMode.LINEARIZABLE);
  }

  public CompletableFuture<Map<K, V>> all(ReadMode mode) {
    return map.async(mode, MapOperations::all).thenApply(ReplicatedMap::toMap);
  }

  static <K, V> Map<K, V> toMap(List<MapOperations.Entry<K, V>> entries) {
    Map<K, V> copy = new LinkedHashMap<>();
    entries.forEach(entry -> copy.put(entry.key(), entry.value()));
    return copy;
  }

  /** Returns all changes of the map, for a subscription: {@code map.events().prefix("db/").follow(onState, onEvent)}. */
  public MapEvents<K, V> events() {
    return new MapEvents<>(
        map.events(MapChange.<K, V>topic()), MapOperations::all, key -> true, keys.type());
  }
}
