package io.balsa.examples.readme;

import io.balsa.examples.tickets.TicketCounter;
import io.balsa.examples.tickets.Tickets;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The short fragments of the library's guide, with enough context to compile. {@link CodeBlocksTest} looks them up here. */
final class GuideFragments {
  interface AsyncMap {
    CompletableFuture<String> put(String key, String value);

    CompletableFuture<String> get(String key);
  }

  record Registry(Map<String, Long> owners, CommandContext context) implements SessionListener {
    public void register(String address) {
      owners.put(address, context.session());
    }

    @Override
    public void onSessionEnded(long session) {
      owners.values().removeIf(owner -> owner == session);
    }
  }

  abstract static class DigestedMap implements StateMachine<Bytes> {
    final Map<Bytes, Bytes> map = new HashMap<>();

    @Override
    public Optional<LongSupplier> captureDigest(int version) {
      Map<Bytes, Bytes> copy = Map.copyOf(map); // on the apply thread
      return Optional.of(() ->
          copy.entrySet().stream() // in the background
              .mapToLong(
                  row -> Digests.combine(Digests.of(row.getKey()), Digests.of(row.getValue())))
              .sum()); // a sum doesn't depend on the order
    }
  }

  RaftServer declareGroup(String name, Path directory, String seeds) {
    return RaftServer.builder(name, directory, seeds)
        .group("tickets", ReplicatedObject.hosting(Tickets.class, TicketCounter::new))
        .start();
  }

  void refuseInObject(long amount, CommandContext context) {
    if (amount < 0 && context.version() >= 2) {
      throw new IllegalArgumentException("the amount is negative");
    }
  }

  void refuseInStateMachine(long amount, CommandContext context) {
    if (amount < 0 && context.version() >= 2) {
      throw new CommandRefusedException("the amount is negative");
    }
  }

  void writeInOrder(AsyncMap map) {
    var _ = map.put("mode", "draining");
    map.put("mode", "stopped").join(); // the value is "stopped", and stays so
  }

  CompletableFuture<String> readOwnWrite(AsyncMap map) {
    return map.put("mode", "stopped").thenCompose(previous -> map.get("mode"));
  }

  void registerAgain(RaftClient client, ReplicatedObject<Registry> registry, String myAddress) {
    Runnable register = () -> registry.sync().register(myAddress);
    client.group("registry").onSessionEnded(register);
    register.run();
  }

  void useTls(RaftServer.Builder server, RaftClient.Builder client, TlsSettings settings) {
    server.network(NettyNetwork.tls(ReloadingTls.load(settings)));
    client.network(NettyNetwork.tls(ReloadingTls.load(settings)));
  }

  void react(RaftAdmin admin, Consumer<String> startHost, Consumer<String> alert) {
    for (Problem problem : admin.status().diagnosis()) {
      switch (problem.cause()) {
        case HOST_DOWN -> problem.hosts().forEach(startHost);
        case GROUP_MOVING, REPLICAS_BEHIND, UNBALANCED -> {} // These end by themselves.
        default -> alert.accept(problem.toString());
      }
    }
  }

  void drain(RaftClient client) {
    RaftAdmin admin = client.admin();
    admin.drain("n3");
    admin.awaitReady(Duration.ofMinutes(1));
    // Work on n3, and then:
    admin.undrain("n3");
  }

  PeerIdentity acceptOnlyHosts() {
    PeerIdentity hosts =
        (certificate, node) ->
            node.value().startsWith("host-")
                && PeerIdentity.commonName().matches(certificate, node);
    return hosts;
  }
}
