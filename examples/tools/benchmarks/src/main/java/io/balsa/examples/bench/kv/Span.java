package io.balsa.examples.bench.kv;

import java.time.Duration;

/** The durations of a round: the ramp-up, until the queues reach a steady state, and the measurement. Immutable. */
public record Span(Duration rampUp, Duration measured) {}
