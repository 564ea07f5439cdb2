package io.balsa.kv.daemon.discovery;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreClientBuilder;
import io.balsa.kv.model.UsageException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import io.netty.channel.ChannelOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How to connect to the cluster that serves as a registry, from the flags {@code --discovery-*}. Immutable.
 *
 * @param endpoints {@code host:port}, or URLs, whose scheme decides whether TLS is used
 * @param usesTls whether endpoints without a scheme use TLS
 */
public record RegistrySettings(
    List<String> endpoints,
    boolean usesTls,
    TlsSettings tls,
    Optional<Login> login,
    Duration connectTimeout,
    Duration requestTimeout) {

  /** A user and the password. */
  public record Login(String user, String password) {

    /** Omits the password, because settings may be logged. */
    @Override
    public String toString() {
      return user;
    }
  }

  /** @throws UsageException if an endpoint or a certificate is invalid */
  StoreClient newClient() {
    int connectMillis = (int) connectTimeout.toMillis();
    StoreClientBuilder client =
        StoreClient.builder(endpoints)
            .timeout(requestTimeout)
            .transport(
                channel -> channel.withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, connectMillis));
    login.ifPresent(given -> client.user(given.user, given.password));
    try {
      return (usesTls ? client.tls(ReloadingTls.load(tls).client()) : client).build();
    } catch (InvalidConfigException | IllegalArgumentException e) {
      throw new UsageException("--discovery-endpoints: " + e.getMessage());
    }
  }
}
