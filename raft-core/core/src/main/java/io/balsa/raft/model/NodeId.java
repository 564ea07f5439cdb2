package io.balsa.raft.model;

import java.util.Objects;

/** The permanent id of a member: 1 to 128 printable ASCII characters without spaces. */
public record NodeId(String value) implements Comparable<NodeId> {
  private static final int LENGTH_MAX = 128;

  public NodeId {
    Objects.requireNonNull(value, "value");
    if (value.isEmpty() || value.length() > LENGTH_MAX || !isPrintable(value)) {
      throw new IllegalArgumentException(
          "a node id is 1 to "
              + LENGTH_MAX
              + " printable ASCII characters, but was '"
              + value
              + "'");
    }
  }

  private static boolean isPrintable(String value) {
    for (int i = 0; i < value.length(); i++) { // no stream: called for each received id
      if (value.charAt(i) <= ' ' || value.charAt(i) >= 127) {
        return false;
      }
    }
    return true;
  }

  public static NodeId of(String value) {
    return new NodeId(value);
  }

  // Written by hand, because ids are compared for every message. The methods that a record
  // generates are slower, above all in a cold JVM.

  @Override
  public boolean equals(Object other) {
    return this == other || (other instanceof NodeId that && value.equals(that.value));
  }

  @Override
  public int hashCode() {
    return value.hashCode();
  }

  @Override
  public int compareTo(NodeId other) {
    return this == other ? 0 : value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
