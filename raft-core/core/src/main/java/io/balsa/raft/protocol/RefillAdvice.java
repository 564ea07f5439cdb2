package io.balsa.raft.protocol;

/** The wording that the core's messages share when they advise to refill a member. */
public final class RefillAdvice {
  /**
   * The setting that allows a refill, named so that users of both the store and the library can find it. A message that advises
   * an empty directory should name it: without it, a member of the store whose flags list only itself would create a new, empty cluster.
   */
  public static final String SETTING =
      "the setting refill-empty-directory (in Java, refillEmptyDirectory on the builder)";

  private RefillAdvice() {}
}
