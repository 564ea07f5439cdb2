package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.measure.Usage;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A new cluster that a benchmark measures. Thread-safe.
 *
 * @param name {@link #BALSA} or {@link #ETCD}
 */
public record Subject(String name, Cluster cluster) implements AutoCloseable {
  public static final int MEMBERS = 3;
  public static final String BALSA = "balsa";
  public static final String ETCD = "etcd";

  /** The timeout for waiting on the members. It is long, because a member with much data starts slowly. */
  public static final Duration PATIENCE = Duration.ofMinutes(10);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** Starts a cluster of the system. */
  public static Subject open(String system, int members, List<String> flags) {
    return open(system, program(system), members, flags);
  }

  /** Like {@link #open(String, int, List)}, with a program that starts the system in a special way. */
  public static Subject open(
      String system, ServerProgram program, int members, List<String> flags) {
    if (members < 1) {
      throw new HarnessException("a cluster needs at least one member");
    }
    Cluster.Builder cluster = Cluster.of(program).size(members).flags(flags);
    return new Subject(system, cluster.patience(PATIENCE).callTimeout(CALL_TIMEOUT).start());
  }

  /** Starts one member that may use only the first processor. Needs {@code taskset}. */
  public static Subject onOneProcessor(String system) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(Programs.requireOnPath("taskset").toString(), "-c", "0"));
    command.addAll(program(system).command());
    return open(
        system,
        new ServerProgram(command, Map.of()),
        1,
        List.of("--quota-backend-bytes=8000000000"));
  }

  private static ServerProgram program(String system) {
    return system.equals(ETCD) ? ServerProgram.etcd() : ServerProgram.balsa();
  }

  public int size() {
    return cluster.members().size();
  }

  /** Opens connections that are spread over all members. */
  public Connections connect(int count) {
    return Connections.open(cluster.members(), count);
  }

  public Optional<Usage> usage() {
    return Usage.of(cluster.members().stream().map(member -> member.process().pid()).toList());
  }

  @Override
  public String toString() {
    return name;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
