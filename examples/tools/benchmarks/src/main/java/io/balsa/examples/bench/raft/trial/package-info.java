/** The program that {@code bench raft} runs in a separate JVM per library. Only {@code BalsaTrio} depends on Balsa. */
@NullMarked
package io.balsa.examples.bench.raft.trial;

import org.jspecify.annotations.NullMarked;
