package io.balsa.kv.differential;

/**
 * A difference between the responses of both servers.
 *
 * @param step the index of the operation in its run
 * @param what the operation or compared item
 */
record Difference(int step, String what, String etcd, String balsa) {
  @Override
  public String toString() {
    return "step " + step + ": " + what + "\n  etcd:  " + etcd + "\n  balsa: " + balsa;
  }
}
