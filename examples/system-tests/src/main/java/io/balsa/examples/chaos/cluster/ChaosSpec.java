package io.balsa.examples.chaos.cluster;

import io.balsa.examples.process.FreePorts;
import io.balsa.examples.process.MemberSpec;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;

/**
 * The members and their addresses. Immutable.
 *
 * <p>All members must know each other by the same URLs, because member IDs are derived from the URLs. To route each
 * pair of members through its own proxy, each member has a hosts file. This file resolves the name of every other
 * member to the address of the link to that member: {@code 127.NET.FROM.TO}. Linux routes all of 127/8 to the loopback
 * interface.
 *
 * @param net the second octet of the links' addresses
 * @param initial the number of initial members; the others may be added later
 * @param certificates the certificates for all connections; empty for plaintext connections
 */
public record ChaosSpec(
    int net, List<MemberSpec> members, int initial, Optional<Certificates> certificates) {
  private static final int NET_FROM = 64;
  private static final int NET_TO = 250;
  private static final String DOMAIN = ".chaos.invalid";

  /** Flags that make rare events frequent: snapshots every few seconds, small batches, watch progress notifications. */
  public static final List<String> EAGER_FLAGS =
      List.of(
          "--snapshot-count=600",
          "--snapshot-catchup-entries=150",
          "--compaction-batch-limit=20",
          "--watch-progress-notify-interval=500ms");

  public ChaosSpec {
    members = List.copyOf(members);
  }

  /**
   * Creates members n1, n2 … on free ports. A random {@code net} makes conflicts of parallel runs unlikely.
   *
   * @param tls whether all connections use TLS; the caller must then close the certificates
   */
  public static ChaosSpec onFreePorts(Path dir, int initial, int spare, boolean tls) {
    int count = initial + spare;
    List<Integer> ports = FreePorts.take(2 * count);
    List<MemberSpec> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = "n" + (i + 1);
      members.add(new MemberSpec(name, ports.get(2 * i), ports.get(2 * i + 1), dir.resolve(name)));
    }
    int net = ThreadLocalRandom.current().nextInt(NET_FROM, NET_TO);
    Optional<Certificates> certificates =
        tls ? Optional.of(Certificates.create(dir, members)) : Optional.empty();
    return new ChaosSpec(net, members, initial, certificates);
  }

  public List<MemberSpec> initialMembers() {
    return members.subList(0, initial);
  }

  /** Returns the address at which {@code from} reaches {@code to}. */
  String linkAddress(MemberSpec from, MemberSpec to) {
    return "127." + net + "." + number(from) + "." + number(to);
  }

  /** Returns the hosts file of {@code from}. */
  String hosts(MemberSpec from) {
    StringBuilder hosts = new StringBuilder(MemberSpec.HOST + " localhost\n");
    for (MemberSpec to : members) {
      String address = to.equals(from) ? MemberSpec.HOST : linkAddress(from, to);
      hosts.append(address).append(' ').append(hostName(to)).append('\n');
    }
    return hosts.toString();
  }

  /** Returns the member's URL for other members. */
  public String peerUrl(MemberSpec member) {
    return url(hostName(member), member.peerPort());
  }

  static String hostName(MemberSpec member) {
    return member.name() + DOMAIN;
  }

  String url(String host, int port) {
    return (certificates.isPresent() ? "https://" : "http://") + host + ":" + port;
  }

  /** Returns the command line of a member with the given initial cluster and {@code --initial-cluster-state}. */
  List<String> command(
      ServerCommand server, MemberSpec member, List<MemberSpec> cluster, String state) {
    List<String> command = new ArrayList<>(server.words());
    command.add("--name=" + member.name());
    command.add("--data-dir=" + member.dataDir());
    command.add("--listen-client-urls=" + url(MemberSpec.HOST, member.clientPort()));
    command.add("--advertise-client-urls=" + url(hostName(member), member.clientPort()));
    command.add("--listen-peer-urls=" + url(MemberSpec.HOST, member.peerPort()));
    command.add("--initial-advertise-peer-urls=" + peerUrl(member));
    command.add(
        "--initial-cluster="
            + cluster.stream()
                .map(each -> each.name() + "=" + peerUrl(each))
                .collect(Collectors.joining(",")));
    command.add("--initial-cluster-state=" + state);
    command.addAll(EAGER_FLAGS);
    // Unlike a simple token, a signed token outlives a restart, so only the users decide on access.
    command.add("--auth-token=jwt,sign-method=HS256,ttl=1000h,priv-key=" + tokenKey(member));
    command.add("--bcrypt-cost=4");
    certificates.ifPresent(files -> command.addAll(files.flags(member)));
    return command;
  }

  static Path tokenKey(MemberSpec member) {
    return member.dir().resolve("token.key");
  }

  /** Returns the environment variables for every member. */
  static Map<String, String> environment(Path hostsFile, List<String> jvmOptions) {
    List<String> options = new ArrayList<>();
    options.add("-Djdk.net.hosts.file=" + hostsFile);
    options.addAll(jvmOptions);
    return Map.of(
        "JAVA_OPTS", String.join(" ", options), "BALSA_HEAP", "32m", "BALSA_JIT", "quick");
  }

  private int number(MemberSpec member) {
    return members.indexOf(member) + 1;
  }
}
