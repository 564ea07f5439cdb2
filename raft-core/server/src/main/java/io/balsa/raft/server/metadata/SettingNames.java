package io.balsa.raft.server.metadata;

/** How error messages name a setting, so that users of both the builder and the Spring Boot starter can find it. */
public final class SettingNames {
  public static final String REFILL_SETTING =
      "RaftServer.Builder.refillEmptyDirectory() (in Spring Boot, balsa.raft.refill-empty-directory=true)";

  private SettingNames() {}
}
