package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.CtlException;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options for TLS, as in etcdctl. */
final class TlsOptions {
  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "CA certificates that must have signed the member's certificate (PEM).")
  private Optional<Path> trustedCa = Optional.empty();

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      description = "Client certificate, if the member requires one (PEM).")
  private Optional<Path> certificate = Optional.empty();

  @Option(names = "--key", paramLabel = "FILE", description = "Private key of --cert (PEM).")
  private Optional<Path> key = Optional.empty();

  @Option(
      names = "--insecure-skip-tls-verify",
      description = "Accept any certificate of the member. Use it for tests only.")
  private boolean acceptsAnyMember;

  boolean isUsed() {
    return trustedCa.isPresent() || certificate.isPresent() || key.isPresent() || acceptsAnyMember;
  }

  /** @throws CtlException if an option is missing or a file is invalid */
  SslContext context() {
    if (certificate.isPresent() != key.isPresent()) {
      throw new CtlException("--cert and --key belong together: set both");
    }
    TlsSettings.Builder settings =
        TlsSettings.builder().trustAnyServer(acceptsAnyMember).applicationProtocols(List.of("h2"));
    trustedCa.ifPresent(settings::trustedAuthorities);
    certificate.ifPresent(file -> settings.clientCertificate(file, key.orElseThrow()));
    try {
      return ReloadingTls.load(settings.build()).client();
    } catch (InvalidConfigException e) {
      throw new CtlException(String.valueOf(e.getMessage()));
    }
  }
}
