package io.balsa.examples.bench.failover;

import io.balsa.examples.bench.kv.Subject;
import io.balsa.kv.testkit.cluster.WriteLoad;
import java.util.List;

/**
 * The effect of a fault on clients.
 *
 * @param silenceNanos the longest time without an acknowledged put after the fault
 * @param failed the number of failed puts, except puts that were sent to the faulty member after the fault
 */
record Outage(long silenceNanos, long failed) {
  /** Returns the index of the member that a writer uses. */
  static int member(int writer) {
    return writer % Subject.MEMBERS;
  }

  /** @param victim the index of the member with the fault */
  static Outage of(List<WriteLoad.Attempt> puts, int victim, long from, long to) {
    long failed =
        puts.stream()
            .filter(put -> !put.isAcknowledged() && put.end() - from >= 0 && put.start() - to <= 0)
            .filter(put -> member(put.writer()) != victim || put.start() - from < 0)
            .count();
    return new Outage(WriteLoad.longestGap(puts, from, to).toNanos(), failed);
  }
}
