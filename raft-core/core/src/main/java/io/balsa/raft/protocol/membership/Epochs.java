package io.balsa.raft.protocol.membership;

import static io.balsa.raft.model.EntryId.TERMS_PER_EPOCH;

/**
 * Separates a recovered group from its lost members, whose committed entries may conflict with its own. An epoch is a range of
 * terms that elections never exhaust, and a recovery starts the next one. Only a blank node adopts the term of a later epoch, so
 * the messages of the lost members stay outdated forever.
 */
public final class Epochs {
  private Epochs() {}

  /** Returns the first term of the epoch after this term's. */
  public static long next(long term) {
    return (term / TERMS_PER_EPOCH + 1) * TERMS_PER_EPOCH;
  }
}
