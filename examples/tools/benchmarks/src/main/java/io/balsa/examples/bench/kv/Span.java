package io.balsa.examples.bench.kv;

import java.time.Duration;

/**
 * The durations of a round: the ramp-up, until the queues reach a steady state, and the measurement. Immutable.
 *
 * @param onLoad runs once per round, when the workload has made its preparations and the ramp-up begins
 */
public record Span(Duration rampUp, Duration measured, Runnable onLoad) {}
