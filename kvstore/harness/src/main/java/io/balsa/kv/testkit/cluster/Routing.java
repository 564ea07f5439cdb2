package io.balsa.kv.testkit.cluster;

import io.balsa.kv.testkit.link.Links;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The way in which members reach each other. All members must know each other by the same URLs, because member IDs are
 * derived from the URLs. To give each pair its own {@linkplain Links link}, a proxy must therefore identify the sender
 * by other means. This needs Linux, and members in separate processes.
 */
public enum Routing {
  /** Members connect directly, without fault-injecting proxies. */
  DIRECT,

  /**
   * Each member has a hosts file, which resolves the name of every other member to the address of their link: {@code
   * 127.NET.FROM.TO}. Only for servers on a JVM.
   */
  BY_HOST_NAME;

  /** Opens the proxies, and makes the members advertise them. */
  void open(Links links, List<ClusterMember> members) {
    int net = ThreadLocalRandom.current().nextInt(64, 250); // Parallel runs rarely conflict.
    if (this == BY_HOST_NAME) {
      members.forEach(member -> openFrom(member, net, links, members));
    }
  }

  private static void openFrom(
      ClusterMember from, int net, Links links, List<ClusterMember> members) {
    StringBuilder hosts = new StringBuilder(FreePorts.HOST + " localhost\n");
    for (ClusterMember to : members) {
      String address = FreePorts.HOST;
      if (!to.equals(from)) {
        address = "127." + net + "." + (from.number() + 1) + "." + (to.number() + 1);
        links.open(from.name(), to.name(), new InetSocketAddress(address, to.peerPort()), peer(to));
      }
      hosts.append(address).append(' ').append(hostName(to)).append('\n');
    }
    Path file = Trees.replace(from.dir().resolve("hosts"), hosts.toString());
    from.route(new Route(hostName(from), from.peerPort(), List.of("-Djdk.net.hosts.file=" + file)));
  }

  static String hostName(ClusterMember member) {
    return member.name() + ".links.invalid";
  }

  private static InetSocketAddress peer(ClusterMember member) {
    return new InetSocketAddress(FreePorts.HOST, member.peerPort());
  }

  /** The address that a member advertises, and the options that it needs to resolve the addresses of the others. */
  record Route(String host, int peerPort, List<String> jvmOptions) {
    static Route toPort(int peerPort) {
      return new Route(FreePorts.HOST, peerPort, List.of());
    }
  }
}
