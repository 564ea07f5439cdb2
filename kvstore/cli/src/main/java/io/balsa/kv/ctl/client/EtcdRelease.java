package io.balsa.kv.ctl.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What the version in a member's status says about its behaviour. Stateless. */
public final class EtcdRelease {
  private static final Pattern OLD = Pattern.compile("3\\.([45])\\.(\\d{1,9})");

  private EtcdRelease() {}

  /** Whether its watches lack the deletions of the compacted revision. */
  public static boolean omitsCompactedDeletions(String version) {
    Matcher old = OLD.matcher(version);
    return old.lookingAt() && Integer.parseInt(old.group(2)) < (old.group(1).equals("4") ? 34 : 16);
  }
}
