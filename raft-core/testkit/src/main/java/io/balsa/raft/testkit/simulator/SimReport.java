package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Internal;
import io.balsa.raft.model.MayGrow;
import java.util.SortedMap;

/**
 * The result of a run that passed.
 *
 * @param eventHash a hash over all events. The same run has the same hash on every JVM
 * @param virtualNanos the duration of the run in virtual time
 * @param committed the number of committed entries
 * @param crashes how many nodes crashed at each point
 */
@MayGrow
public record SimReport(
    long seed,
    long eventHash,
    long events,
    long virtualNanos,
    long committed,
    @Internal SortedMap<Coverage, Long> reached,
    @Internal SortedMap<CrashPoint, Long> crashes) {}
