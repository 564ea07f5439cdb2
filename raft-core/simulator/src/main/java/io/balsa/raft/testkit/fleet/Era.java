package io.balsa.raft.testkit.fleet;

/**
 * The period from a group's creation, restore or recovery until the next one. Within it, all replicas must apply the same
 * sequence of commands.
 */
final class Era {
  final int number;
  final long group;
  final long epoch;
  final long beganAt;

  /** The longest sequence of commands that any replica has applied. The sequences of all other replicas must be prefixes of it. */
  Chain history = Chain.EMPTY;

  /** The longest sequence of commands that a client has seen. */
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
