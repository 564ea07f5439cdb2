package io.balsa.raft.objects;

import io.balsa.raft.server.Event;
import io.balsa.raft.server.Subscription;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A selection of the changes of a {@link ReplicatedMap}. An event has the new value of its key, or none if the key was removed.
 * Subscribers have the guarantees of {@link io.balsa.raft.server.GroupEvents}. Immutable; no method blocks.
 */
public final class MapEvents<K, V> {
  private final ObjectEvents<MapOperations<K, V>, MapChange<K, V>> selected;
  private final ReplicatedObject.Call<MapOperations<K, V>, List<MapOperations.Entry<K, V>>> query;
  private final Predicate<K> isSelected;
  private final Type keyType;

  MapEvents(
      ObjectEvents<MapOperations<K, V>, MapChange<K, V>> selected,
      ReplicatedObject.Call<MapOperations<K, V>, List<MapOperations.Entry<K, V>>> query,
      Predicate<K> isSelected,
      Type keyType) {
    this.selected = selected;
    this.query = query;
    this.isSelected = isSelected;
    this.keyType = keyType;
  }

  /**
   * Returns a selection of only this key's changes. The hosts can tell apart strings, integers, enums, {@code UUID}s, {@code
   * Bytes}, and records of these. With other keys, they send more changes, which this process discards.
   */
  public MapEvents<K, V> key(K key) {
    return new MapEvents<>(
        selected.key(MapChange.eventKey(key)), map -> map.withKey(key), key::equals, keyType);
  }

  /**
   * Returns a selection of the changes of all keys with this prefix. Throws an {@link IllegalStateException} unless the keys are
   * strings.
   */
  public MapEvents<K, V> prefix(String prefix) {
    if (keyType != String.class) {
      throw new IllegalStateException(
          "only strings have prefixes, but the keys are " + keyType.getTypeName());
    }
    return new MapEvents<>(
        selected.prefix(prefix), map -> map.withPrefix(prefix), key -> true, keyType);
  }

  /**
   * Reads the selected entries, and then delivers exactly the changes after this state.
   *
   * @param onState receives a copy of the entries: at the start, and after each gap
   */
  public Subscription follow(Consumer<Map<K, V>> onState, Consumer<Event<K, Optional<V>>> onEvent) {
    return selected.follow(
        query,
        entries -> onState.accept(ReplicatedMap.toMap(entries)),
        event -> deliver(event, onEvent));
  }

  /**
   * Delivers the selected changes from now on. Unlike {@link #follow}, doesn't read the entries first.
   *
   * @param onReset runs at the start, and after each gap. Changes before it may be missing; the later ones are complete
   */
  public Subscription subscribe(Consumer<Event<K, Optional<V>>> onEvent, Runnable onReset) {
    return selected.subscribe(event -> deliver(event, onEvent), onReset);
  }

  private void deliver(
      Event<String, MapChange<K, V>> event, Consumer<Event<K, Optional<V>>> onEvent) {
    MapChange<K, V> change = event.value();
    if (isSelected.test(change.key())) {
      onEvent.accept(Event.of(event.index(), change.key(), change.value()));
    }
  }
}
