package io.balsa.raft.recipes;

import io.balsa.raft.recipes.MapOperations.Entry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a replicated map. It holds decoded keys and values, because a new version of a type can encode an equal
 * value differently. Only the apply thread uses it.
 */
final class MapState<K, V> implements MapOperations<K, V>, Savable<List<Entry<K, V>>> {
  private Map<K, V> entries = new LinkedHashMap<>();

  /** Receives each changed key with its new value, which is empty if it was removed. Not part of the replicated state. */
  private volatile @Nullable BiConsumer<K, Optional<V>> observer;

  void setObserver(BiConsumer<K, Optional<V>> newObserver) {
    if (observer != null) {
      throw new IllegalStateException("the map already has a listener");
    }
    observer = newObserver;
  }

  private void onChange(K key) {
    BiConsumer<K, Optional<V>> current = observer;
    if (current != null) {
      current.accept(key, get(key));
    }
  }

  @Override
  public Optional<V> put(K key, V value) {
    Optional<V> previous = Optional.ofNullable(entries.put(key, value));
    onChange(key);
    return previous;
  }

  @Override
  public Optional<V> remove(K key) {
    Optional<V> previous = Optional.ofNullable(entries.remove(key));
    previous.ifPresent(removed -> onChange(key));
    return previous;
  }

  @Override
  public boolean putIfAbsent(K key, V value) {
    return !entries.containsKey(key) && put(key, value).isEmpty();
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    V current = entries.get(key);
    boolean isExpected = expected.equals(current) || Values.difference(expected, current).isEmpty();
    return isExpected && put(key, value).isPresent();
  }

  @Override
  public Optional<V> get(K key) {
    return Optional.ofNullable(entries.get(key));
  }

  @Override
  public int size() {
    return entries.size();
  }

  @Override
  public List<Entry<K, V>> all() {
    return entries.entrySet().stream()
        .map(entry -> new Entry<>(entry.getKey(), entry.getValue()))
        .toList();
  }

  @Override
  public List<Entry<K, V>> save() {
    return all();
  }

  @Override
  public void load(List<Entry<K, V>> saved) {
    Map<K, V> before = entries;
    entries = new LinkedHashMap<>();
    saved.forEach(entry -> entries.put(entry.key(), entry.value()));
    before.keySet().stream().filter(key -> !entries.containsKey(key)).forEach(this::onChange);
    saved.stream()
        .filter(entry -> Values.difference(entry.value(), before.get(entry.key())).isPresent())
        .forEach(entry -> onChange(entry.key()));
  }
}
