package io.balsa.raft.objects;

import java.util.Objects;
import java.util.stream.Stream;

/** Distinguishes an {@link OutOfMemoryError}, which affects one replica, from failures that occur on all replicas alike. */
final class OutOfMemory {
  private static final int CAUSES_MAX = 16;

  private OutOfMemory() {}

  /** Rethrows an {@link OutOfMemoryError}, also if reflection or a codec has wrapped it in the given failure. */
  static void rethrowIfCauseOf(Throwable failure) {
    for (Throwable cause :
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX).toList()) {
      if (cause instanceof OutOfMemoryError error) {
        throw error;
      }
    }
  }
}
