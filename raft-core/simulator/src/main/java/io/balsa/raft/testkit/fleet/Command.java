package io.balsa.raft.testkit.fleet;

import io.balsa.raft.model.Bytes;

/**
 * A unique command.
 *
 * @param cluster the cluster for which it is meant
 * @param version the first version of the state machine that knows it
 */
record Command(long cluster, String group, long number, int version) {
  Bytes encode() {
    return Bytes.utf8(cluster + " " + group + " " + number + " " + version);
  }

  static Command decode(Bytes encoded) {
    String[] fields = encoded.toUtf8().split(" ", -1);
    return new Command(
        Long.parseLong(fields[0]),
        fields[1],
        Long.parseLong(fields[2]),
        Integer.parseInt(fields[3]));
  }

  @Override
  public String toString() {
    return "#" + number;
  }
}
