package io.balsa.examples.failover;

import io.balsa.examples.chaos.link.Links;
import io.balsa.examples.process.ClusterSpec;
import io.balsa.examples.process.FreePorts;
import io.balsa.examples.process.Installation;
import io.balsa.examples.process.LocalCluster;
import io.balsa.examples.process.MemberSpec;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Three members of etcd or Balsa, whose connections to each other can be cut. Killed when {@link #close} is called or
 * this JVM exits. Faults are injected by one thread.
 */
final class FailoverCluster implements AutoCloseable {
  static final int SIZE = 3;

  private final LocalCluster local;

  /** The ports through which members reach each other, by member name. */
  private final Map<String, Integer> peerPorts = new LinkedHashMap<>();

  private final Links links = new Links();

  private FailoverCluster(Path server, Path dir) {
    Installation home = new Installation(Installation.rootDir(), server);
    local =
        LocalCluster.stopped(
            home, dir, ClusterSpec.onFreePorts(dir, SIZE, List.of()), this::peerUrl);
  }

  /** Starts the members and waits until they are healthy. */
  static FailoverCluster start(Path server, Path dir) {
    FailoverCluster cluster = new FailoverCluster(server, dir);
    try {
      cluster.openLinks();
      cluster.local.startAll();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  private void openLinks() {
    SocketOwner.requireSupport();
    List<Integer> ports = FreePorts.take(SIZE);
    for (int i = 0; i < SIZE; i++) {
      MemberSpec member = local.members().get(i);
      peerPorts.put(member.name(), ports.get(i));
      links.openShared(
          member.name(),
          new InetSocketAddress(MemberSpec.HOST, ports.get(i)),
          new InetSocketAddress(MemberSpec.HOST, member.peerPort()),
          this::sender);
    }
  }

  private String sender(Socket connection) {
    String socket = SocketOwner.remoteSocket(connection);
    return local.processes().entrySet().stream()
        .filter(process -> SocketOwner.owns(process.getValue().pid(), socket))
        .map(process -> process.getKey().name())
        .findFirst()
        .orElse("unknown");
  }

  LocalCluster local() {
    return local;
  }

  private String peerUrl(MemberSpec member) {
    return "http://" + MemberSpec.HOST + ":" + peerPorts.get(member.name());
  }

  /** Cuts all connections between the member and the other members, but not those of its clients. */
  void cutOff(MemberSpec member) {
    links.separate(
        List.of(member.name()),
        local.members().stream().filter(other -> other != member).map(MemberSpec::name).toList());
  }

  void heal() {
    links.heal();
  }

  @Override
  public void close() {
    local.close();
    links.close();
  }
}
