package io.balsa.kv.server.peer;

import io.balsa.kv.api.KvException;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.members.PeerPortService;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.NoResponseException;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.transport.netty.NettyTransport;
import io.balsa.raft.transport.netty.RequestFailedException;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The TCP connections of a running member to the other members. Thread-safe; no method blocks. */
public final class PeerConnections implements PeerNetwork {
  private static final Logger log = LoggerFactory.getLogger(PeerConnections.class);

  private final NettyTransport transport;
  private final PeerPortClient peerPorts;

  /** Incomplete at first, because the service needs the Raft node, whose host starts the transport. */
  private final CompletableFuture<PeerPortService> service = new CompletableFuture<>();

  /** @param known the members to connect to, until the node replaces their endpoints by those in its log */
  public PeerConnections(
      MemberIdentity self,
      MemberList known,
      PeerPort port,
      PeerPortClient peerPorts,
      Duration electionTimeout) {
    this.peerPorts = peerPorts;
    this.transport =
        port.transport(self.member(), self.clusterId())
            .outboundBytesMax(port.sendQueueBytes())
            // The minimum tolerates pauses under short election timeouts.
            .livenessTimeout(Duration.ofMillis(Math.max(2_000, 3 * electionTimeout.toMillis())))
            .unknownPeerHandler(new UnknownPeers())
            .build();
    known.members().stream()
        .filter(member -> member.getPeerURLsCount() > 0)
        .forEach(
            member -> transport.setEndpoint(MemberList.node(member), MemberList.endpoint(member)));
    known
        .member(self.member())
        .flatMap(member -> member.getPeerURLsList().stream().findFirst())
        .ifPresent(url -> warnIfRefusedByUrl(self.member(), URI.create(url), port.listen()));
  }

  private static void warnIfRefusedByUrl(MemberId self, URI peerUrl, URI listen) {
    if (MemberUrls.isTls(listen) && !MemberUrls.isTls(peerUrl)) {
      log.warn(
          "the other members can't connect to this member: --listen-peer-urls requires TLS, but this member's peer URL"
              + " in the member list is {}. Run: etcdctl member update {} --peer-urls=https://{}",
          peerUrl,
          self,
          peerUrl.getAuthority());
    }
  }

  /** Returns the transport, which the Raft host starts and closes. */
  public NettyTransport transport() {
    return transport;
  }

  /** Answers the processes that aren't peers, including those that are already waiting. */
  public void serveUnknownPeers(PeerPortService handler) {
    service.complete(handler);
  }

  @Override
  public void serve(Function<Bytes, CompletableFuture<Bytes>> handler) {
    transport.setRequestHandler((from, request) -> handler.apply(request));
  }

  @Override
  public CompletableFuture<Bytes> request(NodeId member, Bytes request, Duration timeout) {
    return transport.request(member, request, timeout).exceptionally(PeerConnections::rethrow);
  }

  private static Bytes rethrow(Throwable failure) {
    Throwable cause = KvException.unwrap(failure);
    throw cause instanceof RequestFailedException failed
        ? new NoResponseException(failed, failed.isOutcomeUnknown())
        : new CompletionException(cause);
  }

  @Override
  public Optional<Duration> connectionAge(NodeId member) {
    return transport.connectionAge(member);
  }

  @Override
  public void remove(NodeId member) {
    transport.removePeer(member);
  }

  @Override
  public CompletableFuture<?> confirm(URI peerUrl, Replacement request, Duration timeout) {
    return peerPorts.confirm(peerUrl, request, timeout);
  }

  private final class UnknownPeers implements UnknownPeerHandler {
    @Override
    public boolean wasRemoved(NodeId node) {
      return service.isDone() && service.join().wasRemoved(node);
    }

    @Override
    public boolean admits(NodeId node) {
      return service.isDone() && service.join().admits(node);
    }

    @Override
    public void onRemoved(NodeId reporter) {
      var unused = service.thenAccept(handler -> handler.onRemoved(reporter));
    }

    @Override
    public CompletableFuture<Bytes> answer(Bytes query) {
      return service.thenCompose(handler -> handler.answer(query));
    }
  }
}
