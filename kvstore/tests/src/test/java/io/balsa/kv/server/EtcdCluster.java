package io.balsa.kv.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** A cluster of etcd processes on loopback ports. Uses the etcd on the PATH and writes the logs to the directory. */
final class EtcdCluster implements AutoCloseable {
  private final List<Integer> ports;
  private final List<Process> members = new ArrayList<>();

  private EtcdCluster(List<Integer> ports) {
    this.ports = ports;
  }

  static boolean isOnPath(String program) {
    return Optional.ofNullable(System.getenv("PATH")).stream()
        .flatMap(path -> Arrays.stream(path.split(":")))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }

  /** Starts all members without waiting until they are ready. */
  static EtcdCluster start(Path dir, int size, List<String> moreFlags) throws IOException {
    EtcdCluster cluster = new EtcdCluster(TestPorts.next(2 * size));
    List<String> names =
        IntStream.range(0, size).mapToObj(i -> "m" + i + "=" + cluster.peerUrl(i)).toList();
    for (int i = 0; i < size; i++) {
      List<String> command =
          new ArrayList<>(
              List.of(
                  "etcd",
                  "--name=m" + i,
                  "--data-dir=" + dir.resolve("m" + i),
                  "--listen-client-urls=http://" + cluster.endpoint(i),
                  "--advertise-client-urls=http://" + cluster.endpoint(i),
                  "--listen-peer-urls=" + cluster.peerUrl(i),
                  "--initial-advertise-peer-urls=" + cluster.peerUrl(i),
                  "--initial-cluster=" + String.join(",", names)));
      command.addAll(moreFlags);
      ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
      builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
      Files.createDirectories(dir);
      cluster.members.add(builder.redirectOutput(dir.resolve("m" + i + ".log").toFile()).start());
    }
    return cluster;
  }

  String endpoint(int i) {
    return "127.0.0.1:" + ports.get(i);
  }

  private String peerUrl(int i) {
    return "http://127.0.0.1:" + ports.get(ports.size() / 2 + i);
  }

  @Override
  public void close() throws InterruptedException {
    members.forEach(Process::destroyForcibly);
    for (Process member : members) {
      member.waitFor(30, TimeUnit.SECONDS);
    }
  }
}
