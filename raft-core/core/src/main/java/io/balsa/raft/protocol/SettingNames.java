package io.balsa.raft.protocol;

/** How the core's messages name a setting, so that users of both the store and the library can find it. */
public final class SettingNames {
  /**
   * The setting that must accompany any advice to empty a member's directory. Without it, a member of the store whose flags
   * list only itself would create a new, empty cluster.
   */
  public static final String REFILL_SETTING =
      "the setting refill-empty-directory (in Java, refillEmptyDirectory on the builder)";

  private SettingNames() {}
}
