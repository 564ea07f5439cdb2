package io.balsa.raft.protocol.membership;

/**
 * Separates a recovered group from its lost members, whose committed entries may conflict with its own. An epoch is a range of
 * terms that elections never exhaust, and a recovery starts the next one. Only a blank node adopts the term of a later epoch, so
 * the messages of the lost members stay outdated forever.
 */
public final class Epochs {
  private static final long TERMS = 1_000_000_000_000L;

  private Epochs() {}

  /** Returns the first term of the epoch after this term's. */
  public static long next(long term) {
    return (term / TERMS + 1) * TERMS;
  }
}
