package io.balsa.examples.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The configuration of a cluster: its members, ordered by name, and the user's server flags. Immutable. */
public record ClusterSpec(List<MemberSpec> members, List<String> flags) {
  private static final int PORT_STEP = 10;

  public ClusterSpec {
    members = List.copyOf(members);
    flags = List.copyOf(flags);
  }

  /** Creates members n1, n2 … The client ports are 10 apart, and each peer port is one above the client port. */
  public static ClusterSpec numbered(Path dir, int count, int basePort, List<String> flags) {
    List<MemberSpec> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = "n" + (i + 1);
      int port = basePort + i * PORT_STEP;
      members.add(new MemberSpec(name, port, port + 1, dir.resolve(name)));
    }
    return new ClusterSpec(members, flags);
  }

  /** Creates members n1, n2 … on ports that are currently free. */
  public static ClusterSpec onFreePorts(Path dir, int count, List<String> flags) {
    List<Integer> ports = FreePorts.take(2 * count);
    List<MemberSpec> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = "n" + (i + 1);
      members.add(new MemberSpec(name, ports.get(2 * i), ports.get(2 * i + 1), dir.resolve(name)));
    }
    return new ClusterSpec(members, flags);
  }

  /** Returns the cluster with members that encrypt all connections, with the certificates that these flags name. */
  public ClusterSpec withTls(List<String> certificateFlags) {
    return new ClusterSpec(
        members.stream().map(MemberSpec::withTls).toList(),
        Stream.concat(certificateFlags.stream(), flags.stream()).toList());
  }

  public Optional<MemberSpec> member(String name) {
    return members.stream().filter(member -> member.name().equals(name)).findFirst();
  }

  /** Returns the cluster with one more member, whose ports follow the highest ones in use. The name must be new. */
  public ClusterSpec withNewMember(String name, Path dir) {
    int port = members.stream().mapToInt(MemberSpec::clientPort).max().orElseThrow() + PORT_STEP;
    List<MemberSpec> more = new ArrayList<>(members);
    more.add(new MemberSpec(name, port, port + 1, dir.resolve(name), true, false));
    return new ClusterSpec(more, flags);
  }

  public ClusterSpec without(MemberSpec member) {
    return new ClusterSpec(members.stream().filter(other -> !other.equals(member)).toList(), flags);
  }

  /** Returns the server's command line for a member. */
  public List<String> command(Path server, MemberSpec member) {
    return command(server, member, MemberSpec::peerUrl);
  }

  /** @param peerUrl returns the URL at which the other members reach a member, for example through a proxy */
  List<String> command(Path server, MemberSpec member, Function<MemberSpec, String> peerUrl) {
    List<String> command = new ArrayList<>();
    command.add(server.toString());
    command.add("--name=" + member.name());
    command.add("--data-dir=" + member.dataDir());
    command.add("--listen-client-urls=" + member.clientUrl());
    command.add("--advertise-client-urls=" + member.clientUrl());
    command.add("--listen-peer-urls=" + member.peerUrl());
    command.add("--initial-advertise-peer-urls=" + peerUrl.apply(member));
    command.add("--initial-cluster=" + initialCluster(peerUrl));
    command.add("--initial-cluster-state=" + (member.joins() ? "existing" : "new"));
    command.addAll(flags);
    return command;
  }

  /** Returns the value of {@code --initial-cluster}. */
  public String initialCluster() {
    return initialCluster(MemberSpec::peerUrl);
  }

  private String initialCluster(Function<MemberSpec, String> peerUrl) {
    return members.stream()
        .map(member -> member.name() + "=" + peerUrl.apply(member))
        .collect(Collectors.joining(","));
  }

  /** Returns the URLs for clients, separated by commas. */
  public String clientUrls() {
    return members.stream().map(MemberSpec::clientUrl).collect(Collectors.joining(","));
  }

  /** Returns each member's name and client address, for people. */
  public String describe() {
    return members.stream()
        .map(member -> member.name() + " on " + member.endpoint())
        .collect(Collectors.joining(", "));
  }
}
