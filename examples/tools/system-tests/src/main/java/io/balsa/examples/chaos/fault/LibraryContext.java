package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.kv.testkit.cluster.ClusterMember;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The {@link FaultContext} for runs whose members are the library's lock servers instead of stores. */
public final class LibraryContext extends FaultContext {
  /** The faults that need neither the store's API nor its files. */
  public static final List<Fault> FAULTS =
      Faults.named(
          Stream.of(ProcessFaults.all(), LinkFaults.all(), DiskFaults.all(), ClockFaults.all())
              .flatMap(List::stream)
              .map(Fault::name)
              .filter(name -> !List.of("backlog", "corrupt").contains(name))
              .toList());

  public LibraryContext(Supervisor supervisor, Consumer<String> log) {
    super(supervisor, Map.of(), () -> 0, new Accounts(new Findings("intruders")), log);
  }

  @Override
  Optional<ClusterMember> leader() {
    return members().stream().filter(LibraryContext::isLeader).findFirst();
  }

  private static boolean isLeader(ClusterMember member) {
    HttpURLConnection connection = member.http("/leader", Duration.ofSeconds(1));
    try {
      return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
    } catch (IOException e) {
      return false; // Down or paused.
    } finally {
      connection.disconnect();
    }
  }

  @Override
  boolean refillsEmptyMembers() {
    return true;
  }

  /** Does nothing, because the cluster {@link #refillsEmptyMembers}. */
  @Override
  void replace(ClusterMember member) {}

  /** Does nothing, because the health check of {@link #restore} has already written through each member. */
  @Override
  void awaitProgress() {}
}
