package io.balsa.raft.objects;

import io.balsa.raft.objects.MapOperations.Entry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The state of a replicated map. It holds decoded keys and values, because a new version of a type can encode an equal
 * value differently. Only the apply thread uses it.
 */
final class MapState<K, V> implements MapOperations<K, V>, Savable<List<Entry<K, V>>> {
  private final Topic<MapChange<K, V>> changes = MapChange.topic();
  private final ObjectContext context;
  private Map<K, V> entries = new LinkedHashMap<>();

  MapState(ObjectContext context) {
    this.context = context;
  }

  @Override
  public Optional<V> put(K key, V value) {
    publish(key, Optional.of(value));
    return Optional.ofNullable(entries.put(key, value));
  }

  @Override
  public Optional<V> remove(K key) {
    if (entries.containsKey(key)) {
      publish(key, Optional.empty());
    }
    return Optional.ofNullable(entries.remove(key));
  }

  /** Publishes the event of a change. Call it before changing the map, so that the map stays unchanged if publishing fails. */
  private void publish(K key, Optional<V> value) {
    context.publish(changes, MapChange.eventKey(key), new MapChange<>(key, value));
  }

  @Override
  public boolean putIfAbsent(K key, V value) {
    return !entries.containsKey(key) && put(key, value).isEmpty();
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    V current = entries.get(key);
    boolean isExpected =
        expected.equals(current) || Values.CALL.difference(expected, current).isEmpty();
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
    return select(key -> true);
  }

  @Override
  public List<Entry<K, V>> withKey(K key) {
    return get(key).map(value -> new Entry<>(key, value)).stream().toList();
  }

  @Override
  public List<Entry<K, V>> withPrefix(String prefix) {
    return select(key -> ((String) key).startsWith(prefix));
  }

  private List<Entry<K, V>> select(Predicate<K> isSelected) {
    return entries.entrySet().stream()
        .filter(entry -> isSelected.test(entry.getKey()))
        .map(entry -> new Entry<>(entry.getKey(), entry.getValue()))
        .toList();
  }

  @Override
  public List<Entry<K, V>> save() {
    return all();
  }

  @Override
  public void load(List<Entry<K, V>> saved) {

    entries = new LinkedHashMap<>();
    saved.forEach(entry -> entries.put(entry.key(), entry.value()));
  }
}
