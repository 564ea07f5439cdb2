package io.balsa.kv.ctl.client;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Reads the options for the connection and the output from variables such as {@code ETCDCTL_ENDPOINTS}, and the archive from a member's own variables. Immutable. */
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
    // --from defaults to the member's archive, except in an option group. There, setting it selects
    // the archive instead of another source.
    if (option.equals("--from")
        && argument.paramLabel().equals("URL")
        && argument.group() == null) {
      return archiveUrl().orElse(null);
    }
    if (!WITH_VALUE.contains(option) && !SWITCHES.contains(option)) {
      return null;
    }
    String name = option.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
    return variable("ETCDCTL_" + name).orElse(null);
  }

  /** Returns the archive key file from the member's environment variables, if these name the same archive URL. */
  public Optional<Path> keyFileOf(String url) {
    return archiveUrl()
        .filter(url::equals)
        .flatMap(own -> variable("ETCD_BALSA_BACKUP_KEY_FILE"))
        .map(Path::of);
  }

  private Optional<String> archiveUrl() {
    return variable("ETCD_BALSA_BACKUP_URL").filter(url -> !url.equals("off"));
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
  }
}
