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
    OUTVOTED,
    /** Its disk has returned to an earlier state, and lacks entries that it has acknowledged. */
    ROLLED_BACK
  }

  public static Damage of(DataCorruptionException found, String text) {
    Kind kind =
        switch (found) {
          case DataCorruptionException.Outvoted _ -> Kind.OUTVOTED;
          case DataCorruptionException.RolledBack _ -> Kind.ROLLED_BACK;
          default -> Kind.CORRUPT;
        };
    return new Damage(kind, text);
  }

  public static Damage of(DataCorruptionException found) {
    boolean isOutvoted = found instanceof DataCorruptionException.Outvoted;
    return of(found, (isOutvoted ? "outvoted: " : "") + found.getMessage());
  }

  public boolean isOutvoted() {
    return kind == Kind.OUTVOTED;
  }
}
