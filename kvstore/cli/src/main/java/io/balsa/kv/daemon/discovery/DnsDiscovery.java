package io.balsa.kv.daemon.discovery;

import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.netty.resolver.dns.DnsServerAddressStreamProvider;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the initial members from DNS: the SRV records of {@code _etcd-server-ssl._tcp.DOMAIN} for members with TLS, and
 * those of {@code _etcd-server._tcp.DOMAIN} for members without. Stateless.
 *
 * <p>A member counts even if its host name doesn't resolve yet. etcd 3.7.4 leaves it out, so members that start early compute another
 * cluster id.
 *
 * @param suffix the value of {@code --discovery-srv-name}, which is appended to the names of the services; may be empty
 */
record DnsDiscovery(String domain, String suffix, DnsServerAddressStreamProvider servers)
    implements ClusterDiscovery {
  private static final Logger log = LoggerFactory.getLogger(DnsDiscovery.class);

  @Override
  public InitialCluster discover(Self self) {
    String tls = serviceName("etcd-server-ssl");
    String plain = serviceName("etcd-server");
    List<URI> members = new ArrayList<>();
    try (SrvLookup lookup = new SrvLookup(servers)) {
      lookup.query(tls).forEach(target -> members.add(target.url("https")));
      lookup.query(plain).forEach(target -> members.add(target.url("http")));
    }
    if (members.isEmpty()) {
      throw new StartupException(
          "--discovery-srv: there are no SRV records for " + tls + " or " + plain);
    }
    log.info("found the initial members in DNS: {}", members);
    return InitialCluster.parse(named(members, self), self.clusterToken());
  }

  private String serviceName(String service) {
    return "_" + service + (suffix.isEmpty() ? "" : "-" + suffix) + "._tcp." + withDot(domain);
  }

  /**
   * Returns the members in the format of {@code --initial-cluster}. DNS contains no member names, so the other members
   * have numbers as names until they publish their real names. Member ids don't depend on the names.
   */
  private String named(List<URI> members, Self self) {
    List<URI> own = members.stream().filter(member -> isOneOf(member, self.peerUrls())).toList();
    if (own.isEmpty()) {
      throw new StartupException(
          "--discovery-srv: none of the SRV records of "
              + domain
              + " is for this member. The records are for "
              + members
              + ", but --initial-advertise-peer-urls is "
              + self.peerUrls());
    }
    List<String> entries = new ArrayList<>();
    int number = 0;
    for (URI member : members) {
      String name = self.name();
      while (!own.contains(member) && name.equals(self.name())) {
        name = Integer.toString(number++);
      }
      entries.add(name + "=" + member);
    }
    return String.join(",", entries);
  }

  private static boolean isOneOf(URI member, List<URI> peerUrls) {
    return peerUrls.stream()
        .filter(url -> url.getScheme().equals(member.getScheme()))
        .anyMatch(url -> isSameAddress(url, member));
  }

  /** Compares the host names, then the resolved addresses, because DNS may use another name for the same host. */
  private static boolean isSameAddress(URI a, URI b) {
    InetSocketAddress first = MemberUrls.unresolvedAddress(a);
    InetSocketAddress second = MemberUrls.unresolvedAddress(b);
    if (first.getPort() != second.getPort()) {
      return false;
    }
    return first.getHostString().equalsIgnoreCase(second.getHostString())
        || MemberUrls.address(a).equals(MemberUrls.address(b));
  }

  private static String withDot(String name) {
    return name.endsWith(".") ? name : name + ".";
  }
}
