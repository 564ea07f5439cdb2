package io.balsa.examples.bench.kubernetes;

import java.util.SplittableRandom;

/**
 * Chooses the calls of a cluster's API servers, with the frequencies of a cluster whose pods live for ten minutes. Not
 * thread-safe.
 */
final class CallMix {
  static final double LEASE_SECONDS = 10;
  private static final double NODE_STATUS_SECONDS = 300;
  private static final double POD_LIFE_SECONDS = 600;
  private static final double EVENTS_PER_POD = 5;

  /** Kubelets read a pod before each update of its status. */
  private static final double READS_PER_POD = 3;

  /** Controllers and users list all pods page by page this often. */
  private static final double LIST_SECONDS = 30;

  static final int PAGE_SIZE = 500;

  /** A kind of call. */
  enum Kind {
    RENEW_LEASE,
    UPDATE_NODE,
    WRITE_POD,
    READ_POD,
    CREATE_EVENT,
    LIST_PODS
  }

  private final SplittableRandom random = new SplittableRandom(3);
  private final double[] rates = new double[Kind.values().length];
  private final double total;

  CallMix(ClusterSize size) {
    double podsPerSecond = size.pods() / POD_LIFE_SECONDS;
    double sum = 0;
    for (Kind kind : Kind.values()) {
      sum +=
          switch (kind) {
            case RENEW_LEASE -> size.nodes() / LEASE_SECONDS;
            case UPDATE_NODE -> size.nodes() / NODE_STATUS_SECONDS;
            case WRITE_POD -> podsPerSecond * SimulatedCluster.WRITES_PER_POD;
            case READ_POD -> podsPerSecond * READS_PER_POD;
            case CREATE_EVENT -> podsPerSecond * EVENTS_PER_POD;
            case LIST_PODS -> 1 / LIST_SECONDS;
          };
      rates[kind.ordinal()] = sum;
    }
    this.total = sum;
  }

  Kind next() {
    double point = random.nextDouble() * total;
    int kind = 0;
    while (rates[kind] < point) {
      kind++;
    }
    return Kind.values()[kind];
  }
}
