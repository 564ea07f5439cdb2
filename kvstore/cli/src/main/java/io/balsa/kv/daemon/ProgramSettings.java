package io.balsa.kv.daemon;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flag;
import io.balsa.kv.server.config.FlagTable;
import io.balsa.kv.server.config.Flags;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Loads a member's settings, for {@code balsa} and {@code balsactl}. Stateless. */
public final class ProgramSettings {
  private static final String ETCD = "ETCD_";
  private static final String OWN = "BALSA_";
  private static final String ETCD_OWN = ETCD + OWN;

  /** The launcher's setting, which isn't a flag. */
  private static final String HEAP = "BALSA_HEAP";

  /** Kubernetes sets these variables for each Service in the pod's namespace, such as one called balsa. */
  private static final Pattern SERVICE_LINK =
      Pattern.compile(".*_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT|PORT_\\d+_(TCP|UDP|SCTP)(_.+)?)");

  private ProgramSettings() {}

  /** @throws UsageException if a setting is unknown, refused, or contradicts the configuration file */
  public static Flags load(List<String> args, Map<String, String> environment) {
    Flags flags = Flags.parse(args, new TreeMap<>(environment));
    if (FlagTable.COMMANDS.stream().noneMatch(flags::isOn)) {
      new TreeSet<>(environment.keySet())
          .stream()
              .filter(variable -> variable.startsWith(OWN) || isUnknownToEtcd(variable))
              .forEach(variable -> rejectMisspelled(variable, environment, flags));
    }
    return flags;
  }

  private static boolean isUnknownToEtcd(String variable) {
    return variable.startsWith(ETCD)
        && FlagTable.find(
                variable.substring(ETCD.length()).toLowerCase(Locale.ROOT).replace('_', '-'))
            .isEmpty();
  }

  /**
   * Refuses a variable that is evidently meant as a setting, but isn't one. Other variables with our prefixes belong to scripts and
   * installers, and must not prevent the start.
   */
  private static void rejectMisspelled(
      String variable, Map<String, String> environment, Flags flags) {
    if (variable.equals(HEAP)
        || environment.getOrDefault(variable, "").isEmpty()
        || SERVICE_LINK.matcher(variable).matches()) {
      return;
    }
    if (isMeantAsHeap(variable)) {
      if (!environment.containsKey(HEAP)) {
        throw refusal(variable, "rename it to " + HEAP);
      }
      return;
    }
    Optional<Flag> meant =
        FlagTable.all().stream()
            .filter(flag -> flag.isHonoured() && !flag.isGate() && isMeantAs(variable, flag))
            .findFirst();
    // A script may have passed its own variable on to the flag.
    if (meant.isPresent() && flags.given(meant.get().name()).isEmpty()) {
      throw refusal(variable, "rename it to " + ETCD + upperCase(meant.get()));
    } else if (variable.startsWith(ETCD_OWN)) {
      throw refusal(variable, "correct it with the help of --help");
    }
  }

  private static boolean isMeantAsHeap(String variable) {
    return isOneTypoFrom(variable, HEAP)
        || variable.matches("(ETCD_)?BALSA_(MAX_)?HEAP(_?SIZE|_MAX)?");
  }

  private static boolean isMeantAs(String variable, Flag flag) {
    String name = upperCase(flag);
    if (FlagTable.COMMANDS.contains(flag.name())) {
      return false;
    } else if (flag.isOwn()) {
      return isOneTypoFrom(variable, name)
          || isOneTypoFrom(variable, ETCD + name)
          || name.equals(variable + "_FILE");
    }
    return variable.equals(OWN + name)
        || variable.equals(ETCD_OWN + name)
        || (flag.restrictsAccess() && isOneTypoFrom(variable, ETCD + name));
  }

  private static String upperCase(Flag flag) {
    return flag.name().toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /** Returns whether the texts are equal but for at most one wrong, missing or additional letter, or two swapped ones. */
  private static boolean isOneTypoFrom(String one, String other) {
    int first = Arrays.mismatch(one.toCharArray(), other.toCharArray());
    if (first < 0) {
      return true;
    }
    String a = one.substring(first);
    String b = other.substring(first);
    boolean isSwap = a.length() > 1 && b.equals("" + a.charAt(1) + a.charAt(0) + a.substring(2));
    return isSwap || tail(a).equals(tail(b)) || tail(a).equals(b) || a.equals(tail(b));
  }

  private static String tail(String text) {
    return text.isEmpty() ? text : text.substring(1);
  }

  private static UsageException refusal(String variable, String advice) {
    return new UsageException(
        "the environment variable %s is no setting: %s, or remove it".formatted(variable, advice));
  }
}
