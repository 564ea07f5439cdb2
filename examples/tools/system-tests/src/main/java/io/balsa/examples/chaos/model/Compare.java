package io.balsa.examples.chaos.model;

import java.util.Optional;

/** A transaction's condition. The operand is {@code text} for the target VALUE, otherwise {@code number}. Immutable. */
public record Compare(Target target, String key, Relation relation, long number, String text) {

  /** The compared attribute of a key. For an absent key, numbers are 0 and conditions on the value are false. */
  public enum Target {
    VALUE,
    MOD,
    CREATE,
    VERSION
  }

  public enum Relation {
    EQUAL,
    NOT_EQUAL,
    LESS,
    GREATER
  }

  public static Compare valueIs(String key, String value) {
    return new Compare(Target.VALUE, key, Relation.EQUAL, 0, value);
  }

  public static Compare modIs(String key, long revision) {
    return new Compare(Target.MOD, key, Relation.EQUAL, revision, "");
  }

  /** Returns whether the condition holds for the key's current version. */
  public boolean holds(Optional<Version> current) {
    if (target == Target.VALUE) {
      return current.isPresent() && holds(current.get().value().compareTo(text));
    }
    return holds(Long.compare(current.map(this::numberOf).orElse(0L), number));
  }

  private long numberOf(Version version) {
    return switch (target) {
      case MOD -> version.mod();
      case CREATE -> version.create();
      case VERSION -> version.version();
      case VALUE -> throw new IllegalStateException("a value isn't a number");
    };
  }

  private boolean holds(int order) {
    return switch (relation) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
    };
  }
}
