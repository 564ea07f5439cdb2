package io.balsa.raft.server.stored;

import io.balsa.raft.model.DataCorruptionException;

/**
 * Why a replica must not run again.
 *
 * @param text describes it to the operator
 */
public record Damage(Kind kind, String text) {
  /** The order is stored. */
  public enum Kind {
    /** Its files or its state are wrong. */
    CORRUPT,
    /** A majority continues without some of its commands. */
    OUTVOTED
  }

  public static Damage of(DataCorruptionException found, String text) {
    return new Damage(
        found instanceof DataCorruptionException.Outvoted ? Kind.OUTVOTED : Kind.CORRUPT, text);
  }

  public static Damage of(DataCorruptionException found) {
    boolean isOutvoted = found instanceof DataCorruptionException.Outvoted;
    return of(found, (isOutvoted ? "outvoted: " : "") + found.getMessage());
  }

  public boolean isOutvoted() {
    return kind == Kind.OUTVOTED;
  }
}
