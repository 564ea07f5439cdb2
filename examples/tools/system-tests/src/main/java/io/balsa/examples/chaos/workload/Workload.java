package io.balsa.examples.chaos.workload;

import io.balsa.examples.chaos.watch.WatchRange;
import java.util.List;

/** The requests of a run's clients. There is one instance per run; the threads of all clients call {@link #step}. */
public interface Workload {

  /** Makes one or a few related calls. Blocks until they have completed. */
  void step(Client client);

  /** Returns the additional watches of this workload. */
  default List<WatchRange> watches() {
    return List.of(
        new WatchRange("k", "l", true, true, true, true),
        new WatchRange("k", "l", true, false, false, false));
  }
}
