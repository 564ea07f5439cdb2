package io.balsa.kv.ctl.client;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreClientBuilder;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.model.LogLimiter;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options for connecting to a cluster: the members' URLs, certificates and the user's credentials. The options are
 * etcdctl's.
 */
public final class Endpoint {

  @Option(
      names = "--endpoints",
      split = ",",
      converter = CsvField.class,
      paramLabel = "URL",
      description = "Client URLs, tried in order until a member responds (${DEFAULT-VALUE}).")
  private List<String> endpoints = List.of("127.0.0.1:2379");

  @Option(
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "User name, if authentication is enabled; prompts for a missing password.")
  private Optional<String> user = Optional.empty();

  @Option(
      names = "--password",
      paramLabel = "PASSWORD",
      description =
          "The user's password. The variable ETCDCTL_PASSWORD hides it from the process list.")
  private Optional<String> password = Optional.empty();

  @Option(
      names = "--auth-jwt-token",
      paramLabel = "TOKEN",
      description = "Token of an external issuer, instead of a user and a password.",
      hidden = true)
  private Optional<String> token = Optional.empty();

  @Mixin private TlsOptions tls = new TlsOptions();
  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  private Optional<Consumer<String>> onLimit = Optional.empty();

  /** Returns an endpoint with these options instead of those of the command line. */
  public static Endpoint of(List<String> options) {
    Endpoint endpoint = new Endpoint();
    var _ = new CommandLine(endpoint).parseArgs(options.toArray(String[]::new));
    return endpoint;
  }

  /** Returns the same endpoints and certificates without the user and the token. */
  Endpoint withoutLogin() {
    Endpoint copy = new Endpoint();
    copy.endpoints = endpoints;
    copy.tls = tls;
    copy.connection = connection;
    return copy;
  }

  /** Lets the clients that are opened from now on wait at rate limits, and say so every ten seconds. */
  public void waitAtLimits(PrintWriter err) {
    LogLimiter lines = new LogLimiter(1);
    onLimit =
        Optional.of(url -> {
          if (lines.admit(System.nanoTime()).isPresent()) {
            err.println(
                "Waiting, because "
                    + url
                    + " answers 'too many requests'. If 'balsactl limit list' shows a limit for this client there, raise it");
            err.flush();
          }
        });
  }

  public List<String> all() {
    return connection.discover().orElse(endpoints);
  }

  /** Creates a client that changes to the next member after a failure, with the default timeout. */
  public StoreClient open() {
    return open(all(), UnaryOperator.identity());
  }

  /** Creates a client of one member that doesn't retry, with the default timeout. */
  public StoreClient open(String url) {
    return open(List.of(url), StoreClientBuilder::withoutRetries);
  }

  /**
   * Creates a client, which connects at its first call. As in etcdctl, an endpoint without a scheme uses TLS if an option
   * for TLS is set.
   *
   * @throws CtlException if an endpoint or the certificates are invalid
   */
  StoreClient open(List<String> urls, UnaryOperator<StoreClientBuilder> settings) {
    List<Boolean> isTls = urls.stream().map(this::isTls).distinct().toList();
    if (isTls.size() != 1) {
      throw new CtlException("--endpoints: use either http or https for all members");
    }
    StoreClientBuilder client = StoreClient.builder(urls).transport(connection::configure);
    onLimit.ifPresent(client::waitAtLimits);
    if (isTls.get(0)) {
      client.tls(tls.context());
    }
    token.ifPresentOrElse(client::token, () -> user.ifPresent(login -> setUser(client, login)));
    try {
      return settings.apply(client).build();
    } catch (IllegalArgumentException e) {
      throw new CtlException("--endpoints: " + e.getMessage());
    }
  }

  private boolean isTls(String url) {
    return url.matches("(https|unixs):.*")
        || (!url.startsWith("http://") && (tls.isUsed() || connection.requiresTls()));
  }

  private void setUser(StoreClientBuilder client, String login) {
    int colon = login.indexOf(':');
    if (password.isPresent()) {
      client.user(login, password.get());
    } else if (colon >= 0) {
      client.user(login.substring(0, colon), login.substring(colon + 1));
    } else {
      String advice = "set ETCDCTL_PASSWORD, or use --user NAME:PASSWORD";
      // Remember the password, so that a command with several connections asks only once.
      password = Optional.of(PasswordPrompt.ask("Password of " + login + ": ", advice));
      client.user(login, password.get());
    }
  }
}
