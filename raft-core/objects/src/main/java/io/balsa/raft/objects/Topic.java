package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import java.lang.reflect.Type;
import java.util.Objects;

/**
 * A kind of events that a replicated object publishes. Declare it as a constant of the object's interface. Immutable.
 *
 * <pre>{@code
 * Topic<Change> CHANGES = Topic.of("changes", Change.class);
 * }</pre>
 *
 * @param <E> the type of the events
 */
public final class Topic<E> {
  private static final char SEPARATOR = ':';

  private final String name;
  private final Type type;
  private final int firstVersion;

  Topic(String name, Type type, int firstVersion) {
    this.name = name;
    this.type = type;
    this.firstVersion = firstVersion;
  }

  /** @param name identifies the topic among those of its object, in all releases. Must not contain a colon */
  public static <E> Topic<E> of(String name, Class<E> type) {
    if (name.indexOf(SEPARATOR) >= 0) {
      throw new IllegalArgumentException("the name of a topic must not contain a colon: " + name);
    }
    return new Topic<>(name, type, 0);
  }

  /**
   * Returns a topic that this version of the object has added. Its events are discarded until the group has finalized the
   * version, so that old and new replicas publish the same.
   */
  public Topic<E> since(int version) {
    return new Topic<>(name, type, version);
  }

  Type type() {
    return type;
  }

  int firstVersion() {
    return firstVersion;
  }

  /** Prepends the topic's name to an event key or prefix, because all topics of a group share one space of keys. */
  Bytes encodeKey(String key) {
    return Bytes.utf8(name + SEPARATOR + Objects.requireNonNull(key));
  }

  String decodeKey(Bytes encoded) {
    return encoded.toUtf8().substring(name.length() + 1);
  }

  /** Returns the name. */
  @Override
  public String toString() {
    return name;
  }
}
