package io.balsa.examples.bench.kubernetes;

/** The number of nodes and pods of a simulated cluster. Immutable. */
record ClusterSize(int nodes, int pods) {
  ClusterSize times(int factor) {
    return new ClusterSize(Math.multiplyExact(nodes, factor), Math.multiplyExact(pods, factor));
  }

  /** Returns how many objects of the resource exist when the measurement starts. */
  int count(Resource resource) {
    return switch (resource) {
      case NODE, LEASE -> nodes;
      case POD, EVENT -> pods;
    };
  }
}
