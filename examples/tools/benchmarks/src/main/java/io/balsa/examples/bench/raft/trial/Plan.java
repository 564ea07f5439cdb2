package io.balsa.examples.bench.raft.trial;

import java.util.List;

/**
 * What the JVM of one system measures: each combination of payload size, commands in flight and clients, and then the events.
 *
 * @param subscribers 0 to measure no events
 */
public record Plan(
    List<Integer> payloads,
    List<Integer> inFlight,
    List<Integer> clients,
    int subscribers,
    long warmUpMillis,
    long millis,
    int rounds) {}
