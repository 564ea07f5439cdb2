package io.balsa.kv.daemon.discovery;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.TlsFlags;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import io.netty.resolver.dns.DnsServerAddressStreamProviders;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Parses the flags {@code --discovery-*}. Stateless. */
public final class DiscoveryFlags {

  private DiscoveryFlags() {}

  /**
   * Returns the discovery that the flags select.
   *
   * @throws UsageException if the flags select more than one source of the member list, or lack a value
   */
  public static ClusterDiscovery parse(Flags flags) {
    List<String> sources =
        Stream.of("initial-cluster", "discovery-srv", "discovery-endpoints")
            .filter(name -> flags.given(name).isPresent())
            .toList();
    if (sources.size() > 1) {
      throw new UsageException(
          "--" + sources.get(0) + " and --" + sources.get(1) + " exclude each other: use one");
    }
    boolean hasRegistry = flags.given("discovery-endpoints").isPresent();
    if (flags.given("discovery-token").isPresent() != hasRegistry) {
      throw new UsageException("--discovery-token and --discovery-endpoints must be used together");
    }
    if (hasRegistry) {
      return registry(flags);
    }
    return new DnsDiscovery(
        flags.get("discovery-srv"),
        flags.get("discovery-srv-name"),
        DnsServerAddressStreamProviders.platformDefault());
  }

  private static ClusterDiscovery registry(Flags flags) {
    if (!flags.get("initial-cluster-state").equals("new")) {
      throw new UsageException(
          "--discovery-endpoints can't be used with --initial-cluster-state=existing: use --initial-cluster");
    }
    Optional<TlsFlags.KeyFiles> certificate =
        TlsFlags.keyFiles(flags, "discovery-cert", "discovery-key");
    Optional<Path> trustedCa = flags.given("discovery-cacert").map(Path::of);
    boolean skipsVerification = flags.isOn("discovery-insecure-skip-tls-verify");
    boolean usesTls =
        certificate.isPresent()
            || trustedCa.isPresent()
            || skipsVerification
            || !flags.isOn("discovery-insecure-transport");
    TlsSettings.Builder tls =
        TlsSettings.builder().trustAnyServer(skipsVerification).applicationProtocols(List.of("h2"));
    certificate.ifPresent(own -> tls.clientCertificate(own.certificate(), own.key()));
    trustedCa.ifPresent(tls::trustedAuthorities);
    RegistrySettings settings =
        new RegistrySettings(
            Arrays.stream(flags.get("discovery-endpoints").split(",")).map(String::strip).toList(),
            usesTls,
            tls.build(),
            flags.given("discovery-user").map(user -> login(user, flags)),
            flags.duration("discovery-dial-timeout"),
            flags.duration("discovery-request-timeout"));
    if (settings.endpoints().contains("")) {
      throw new UsageException("--discovery-endpoints contains an empty endpoint");
    }
    return new RegistryDiscovery(settings, flags.get("discovery-token"));
  }

  /** Parses {@code name} or {@code name:password}. */
  private static RegistrySettings.Login login(String user, Flags flags) {
    Optional<String> password = flags.given("discovery-password");
    int colon = user.indexOf(':');
    if (password.isEmpty() && colon < 0) {
      throw new UsageException("--discovery-user needs a password: set --discovery-password");
    }
    return password
        .map(given -> new RegistrySettings.Login(user, given))
        .orElseGet(
            () -> new RegistrySettings.Login(user.substring(0, colon), user.substring(colon + 1)));
  }
}
