package io.balsa.kv.differential;

/** Determines how {@link RandomJson} writes a request. */
record Spelling(Fault fault, long seed) {
  static final Spelling DEFAULT = new Spelling(Fault.NONE, 0);

  enum Fault {
    /** The text means exactly the request. */
    NONE,
    /** The text is truncated, or has a field with a value that no field accepts. */
    INVALID,
    /** Some fields have arbitrary values, or occur twice. The text may still be valid. */
    VALUES,
    /** A byte is inserted, removed or replaced. The text may still be valid. */
    SYNTAX
  }
}
