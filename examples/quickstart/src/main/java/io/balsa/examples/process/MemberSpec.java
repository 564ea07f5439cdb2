package io.balsa.examples.process;

import java.nio.file.Path;
import java.util.List;

/**
 * The configuration of a member: its name, its ports on the loopback interface, and the directory of its data and log.
 * Immutable.
 *
 * @param joins whether the member was added to a running cluster
 * @param tls whether the member encrypts all connections
 */
public record MemberSpec(
    String name, int clientPort, int peerPort, Path dir, boolean joins, boolean tls) {
  public static final String HOST = "127.0.0.1";

  /** Creates an initial member of a cluster. */
  public MemberSpec(String name, int clientPort, int peerPort, Path dir) {
    this(name, clientPort, peerPort, dir, false, false);
  }

  MemberSpec withTls() {
    return new MemberSpec(name, clientPort, peerPort, dir, joins, true);
  }

  public List<Integer> ports() {
    return List.of(clientPort, peerPort);
  }

  public String endpoint() {
    return HOST + ":" + clientPort;
  }

  public String clientUrl() {
    return scheme() + endpoint();
  }

  public String peerUrl() {
    return scheme() + HOST + ":" + peerPort;
  }

  private String scheme() {
    return tls ? "https://" : "http://";
  }

  public Path dataDir() {
    return dir.resolve("data");
  }

  public Path logFile() {
    return dir.resolve("log");
  }
}
