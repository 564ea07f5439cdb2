package io.balsa.kv.daemon.discovery;

import io.balsa.raft.transport.netty.tls.TlsSettings;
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
}
