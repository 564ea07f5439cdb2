package io.balsa.raft.server.rpc;

import java.util.regex.Pattern;

/** The names by which clients address groups. */
public final class GroupNames {
  public static final String LOCKS = "balsa.locks";

  private static final Pattern NAMES = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,63}");

  private GroupNames() {}

  public static String check(String name) {
    if (!NAMES.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name of a group must have 1 to 64 ASCII letters, digits, '_', '.' and '-', and begin with none of the last two, but is '"
              + name
              + "'");
    }
    return name;
  }

  public static boolean isReserved(String name) {
    return name.startsWith("balsa.");
  }
}
