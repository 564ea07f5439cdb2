package io.balsa.kv.rpc;

/** The versions that this server reports to clients. */
public final class ServerVersion {
  /**
   * The etcd version whose API this server implements. Clients parse it: for example, Kubernetes serves consistent
   * lists from its cache only if this version has correct progress notifications.
   */
  public static final String ETCD = "3.7.4";

  /** The cluster version, whose patch level is always 0. */
  public static final String CLUSTER = "3.7.0";

  /** The cluster version without its patch level. */
  public static final String CLUSTER_MINOR = "3.7";

  /** The only target that etcd accepts for a downgrade. */
  public static final String PREVIOUS_MINOR = "3.6";

  public static final String STORAGE = "3.7.0";

  /** The version in the POM. A test compares the two. */
  public static final String BALSA = "0.1.0-SNAPSHOT";

  private ServerVersion() {}

  /** Returns the commit of this build. The launcher reads it from a file outside the jars, so that a new commit rebuilds no jar. */
  public static String commit() {
    return System.getProperty("balsa.commit", "unknown");
  }
}
