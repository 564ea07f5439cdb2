package io.balsa.kv.ctl.client;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Reads the options for the connection and the output from variables such as {@code ETCDCTL_ENDPOINTS}. Immutable. */
public final class EnvironmentDefaults implements IDefaultValueProvider {
  /** The options of {@link Client} that take a separate value. */
  public static final Set<String> WITH_VALUE =
      Set.of(
          "-d",
          "-w",
          "--auth-jwt-token",
          "--cacert",
          "--cert",
          "--command-timeout",
          "--dial-timeout",
          "--discovery-srv",
          "--discovery-srv-name",
          "--endpoints",
          "--keepalive-time",
          "--keepalive-timeout",
          "--key",
          "--max-recv-bytes",
          "--max-request-bytes",
          "--password",
          "--user",
          "--write-out");

  /** The other options of {@link Client}. */
  public static final Set<String> SWITCHES =
      Set.of(
          "--debug",
          "--hex",
          "--insecure-discovery",
          "--insecure-skip-tls-verify",
          "--insecure-transport");

  private final Map<String, String> environment;

  public EnvironmentDefaults(Map<String, String> environment) {
    this.environment = Program.of(environment) == Program.ETCDUTL ? Map.of() : environment;
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    String option = argument instanceof OptionSpec named ? named.longestName() : "";
    if (!WITH_VALUE.contains(option) && !SWITCHES.contains(option)) {
      return null;
    }
    String name = option.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
    String value = environment.getOrDefault("ETCDCTL_" + name, "");
    return value.isEmpty() ? null : value;
  }
}
