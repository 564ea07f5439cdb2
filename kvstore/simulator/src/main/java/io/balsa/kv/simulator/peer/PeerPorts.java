package io.balsa.kv.simulator.peer;

import io.balsa.kv.api.HostAndPort;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.spi.NodeNames;
import io.balsa.raft.testkit.world.SimConnection;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The peer ports of all hosts. A URL's host is the name of a host in the network. */
public final class PeerPorts {
  final SimNetwork network;

  /** The transport that last listened at each address. */
  private final Map<HostAndPort, PeerTransport> listeners = new HashMap<>();

  private final Set<String> withoutPower = new HashSet<>();

  private BiConsumer<String, String> dialObserver = (from, to) -> {};

  public PeerPorts(SimNetwork network) {
    this.network = network;
  }

  /** Returns the port of a process. */
  public PeerPort portOf(SimProcess process, ServerConfig config) {
    withoutPower.remove(process.host());
    return new Port(process, config);
  }

  /** Lets connections to the host time out instead of being refused, until it runs a process again. */
  public void onPowerFailure(String host) {
    withoutPower.add(host);
  }

  void listen(HostAndPort address, PeerTransport transport) {
    if (listener(address) != null) {
      throw new InvalidConfigException("can't listen on " + address + ": Address already in use");
    }
    listeners.put(address, transport);
  }

  /** Reports the two hosts of each attempt to connect. */
  public void observeDials(BiConsumer<String, String> observer) {
    dialObserver = observer;
  }

  @Nullable PeerTransport dial(SimProcess caller, HostAndPort address) {
    dialObserver.accept(caller.host(), address.host());
    return listener(address);
  }

  private @Nullable PeerTransport listener(HostAndPort address) {
    PeerTransport transport = listeners.get(address);
    return transport != null && transport.isOpen() ? transport : null;
  }

  /** Whether no round trip is possible. */
  boolean isSilent(String from, String to) {
    return withoutPower.contains(to) || network.isCut(from, to) || network.isCut(to, from);
  }

  Duration roundTrip() {
    return Duration.ofNanos(network.delay() + network.delay());
  }

  private final class Port implements PeerPort {
    private final SimProcess process;
    private final ServerConfig config;

    Port(SimProcess process, ServerConfig config) {
      this.process = process;
      this.config = config;
    }

    @Override
    public CompletableFuture<Bytes> query(URI peerUrl, Bytes question, Duration timeout) {
      CompletableFuture<Bytes> answer = new CompletableFuture<>();
      Consumer<String> fail = reason -> answer.completeExceptionally(new IOException(reason));
      process.io().schedule(timeout, () -> fail.accept("no answer in time"));
      HostAndPort address = HostAndPort.of(peerUrl);
      PeerTransport server = dial(process, address);
      if (server == null) {
        if (!isSilent(process.host(), address.host())) {
          process.io().schedule(roundTrip(), () -> fail.accept("connection refused"));
        }
        return answer;
      }
      SimConnection connection =
          new SimConnection(
              network, process, server.process, () -> fail.accept("connection reset"), () -> {});
      BiConsumer<Bytes, @Nullable Throwable> reply =
          (body, failure) ->
              connection.toClient(
                  failure == null
                      ? () -> answer.complete(body)
                      : () -> fail.accept("no answer: " + failure.getMessage()));
      connection.toServer(() -> {
        var _ = server.answer(question).whenComplete(reply);
      });
      return answer.whenComplete((body, failure) -> connection.close());
    }

    @Override
    public Runnable reserve() {
      return () -> {};
    }

    @Override
    public Connections open(
        MemberId self, long clusterId, NodeNames names, UnknownPeerHandler unknownPeers) {
      return new PeerTransport(
          PeerPorts.this, process, config, self.toNodeId(), clusterId, names, unknownPeers);
    }
  }
}
