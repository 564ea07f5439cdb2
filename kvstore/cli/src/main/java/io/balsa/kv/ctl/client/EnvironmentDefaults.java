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
  private static final Set<String> OPTIONS =
      Set.of(
          "--auth-jwt-token",
          "--cacert",
          "--cert",
          "--command-timeout",
          "--debug",
          "--dial-timeout",
          "--discovery-srv",
          "--discovery-srv-name",
          "--endpoints",
          "--hex",
          "--insecure-discovery",
          "--insecure-skip-tls-verify",
          "--insecure-transport",
          "--keepalive-time",
          "--keepalive-timeout",
          "--key",
          "--max-recv-bytes",
          "--max-request-bytes",
          "--password",
          "--user",
          "--write-out");

  private final Map<String, String> environment;

  public EnvironmentDefaults(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || !OPTIONS.contains(option.longestName())) {
      return null;
    }
    String name = option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
    String value = environment.getOrDefault("ETCDCTL_" + name, "");
    return value.isEmpty() ? null : value;
  }
}
