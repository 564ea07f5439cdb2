package io.balsa.raft.testkit.cluster;

/** The life of a group from its creation, restore or recovery. An era has one history. */
final class Era {
  final int number;
  final long group;
  final long epoch;
  final long beganAt;

  /** The longest state of any replica. All other states must be prefixes of it. */
  Chain history = Chain.EMPTY;

  /** The longest state that a client has seen. */
  Chain acknowledged = Chain.EMPTY;

  Era(int number, long group, long epoch, long beganAt) {
    this.number = number;
    this.group = group;
    this.epoch = epoch;
    this.beganAt = beganAt;
  }

  @Override
  public String toString() {
    return "epoch " + epoch + " of g" + group;
  }
}
