package io.balsa.raft.testkit.world;

/** One direction of the route between two hosts. */
public record Link(String from, String to) implements Comparable<Link> {
  public Link reversed() {
    return new Link(to, from);
  }

  @Override
  public int compareTo(Link other) {
    int byFrom = from.compareTo(other.from);
    return byFrom != 0 ? byFrom : to.compareTo(other.to);
  }
}
