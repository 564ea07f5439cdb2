package io.balsa.raft.transport.netty;

import java.util.OptionalInt;

/** A range of versions of the wire protocol, with both bounds. A connection uses the newest version that both ends speak. */
record ProtocolVersions(int oldest, int newest) {
  /** Returns the range of this release. It must overlap with that of the release before. */
  static ProtocolVersions supported() {
    return new ProtocolVersions(5, 5);
  }

  /** Returns the newest version in both ranges; empty if they don't overlap. */
  OptionalInt negotiate(ProtocolVersions other) {
    int version = Math.min(newest, other.newest);
    return contains(version) && other.contains(version)
        ? OptionalInt.of(version)
        : OptionalInt.empty();
  }

  boolean contains(int version) {
    return oldest <= version && version <= newest;
  }

  @Override
  public String toString() {
    return oldest == newest ? "version " + newest : "versions " + oldest + " to " + newest;
  }
}
