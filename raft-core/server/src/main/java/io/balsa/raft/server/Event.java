package io.balsa.raft.server;

/** An event that a command has published. Immutable, if its key and value are. */
public final class Event<K, V> {
  private final long index;
  private final K key;
  private final V value;

  private Event(long index, K key, V value) {
    this.index = index;
    this.key = key;
    this.value = value;
  }

  /** Creates an event, for example to test a subscriber. */
  public static <K, V> Event<K, V> of(long index, K key, V value) {
    return new Event<>(index, key, value);
  }

  /**
   * Returns the position of the command in the group's log, which all its events share. It grows from command to command,
   * unless the group is recovered, restored or created again.
   */
  public long index() {
    return index;
  }

  public K key() {
    return key;
  }

  public V value() {
    return value;
  }

  @Override
  public String toString() {
    return key + "=" + value + " at " + index;
  }
}
