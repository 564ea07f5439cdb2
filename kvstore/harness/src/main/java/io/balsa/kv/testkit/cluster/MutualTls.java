package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.cluster.CertificateAuthority.Identity;
import io.balsa.kv.testkit.process.HarnessException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/** The certificates of a cluster that authenticates all connections: one for each member, one for clients. Thread-safe. */
public final class MutualTls {
  private static final String MEMBER = "member";

  private final CertificateAuthority authority;
  private final Identity client;
  private final SSLContext http;

  public MutualTls(CertificateAuthority authority, Identity client) {
    this.authority = authority;
    this.client = client;
    this.http = authority.forHttp(client);
  }

  /** Issues or replaces the certificate in the member's directory. */
  public synchronized Identity renew(ClusterMember member) {
    return authority.issue(
        member.dir().resolve(MEMBER), "CN=" + MEMBER, "localhost", Routing.hostName(member));
  }

  /** Issues the member's first certificate, and returns the flags that name it. */
  List<String> enroll(ClusterMember member) {
    Identity own = renew(member);
    List<String> flags = new ArrayList<>(List.of("--peer-cert-allowed-cn=" + MEMBER));
    for (String prefix : List.of("--", "--peer-")) {
      flags.add(prefix + "cert-file=" + own.certificate());
      flags.add(prefix + "key-file=" + own.key());
      flags.add(prefix + "client-cert-auth");
      flags.add(prefix + "trusted-ca-file=" + authority.certificate());
    }
    return flags;
  }

  /** Returns the context for gRPC clients. */
  public SslContext forGrpc() {
    return authority.forGrpc(client);
  }

  SSLContext forHttp() {
    return http;
  }

  /** Returns the context for HTTP clients of members that create their own certificates. */
  static SSLContext trustingAnyone() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new HarnessException("can't set up TLS: " + e, e);
    }
  }
}
