package io.balsa.examples.chaos.fault;

import io.balsa.examples.chaos.checker.Findings;
import io.balsa.examples.chaos.cluster.LockServer;
import io.balsa.examples.chaos.cluster.Supervisor;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.spi.Transport.Dialer;
import io.balsa.raft.transport.netty.NettyDialer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The context for members that are lock servers instead of stores. */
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

  /** Readmits a member without data: it becomes a learner, and then a voter. */
  @Override
  void replace(ClusterMember member) {
    Map<String, String> ports = new HashMap<>();
    members()
        .forEach(
            each -> ports.put(LockServer.endpoint(each), FreePorts.HOST + ":" + each.peerPort()));
    try (Dialer dialer = NettyDialer.plaintext();
        RaftClient client =
            RaftClient.connect(
                (to, body, timeout) -> dialer.request(ports.getOrDefault(to, to), body, timeout),
                String.join(",", ports.keySet()))) {
      RaftAdmin.of(client).addMember(GroupId.DEFAULT, LockServer.endpoint(member));
    } catch (IllegalStateException e) {
      throw new HarnessException("can't readmit " + member.name() + ": " + e.getMessage());
    }
  }

  /** The health check of {@link #restore} has already written through each member. */
  @Override
  void awaitProgress() {}
}
