package io.balsa.kv.members;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.Replacement;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.raft.transport.netty.NettyTransport;
import io.grpc.ServerServiceDefinition;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The feature for membership: the Cluster service and the peer transport. Thread-safe. */
public final class MembershipFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(MembershipFeature.class);

  private final NettyTransport transport;
  private final MemberChanger changer;
  private final MemberReplacer replacer;
  private final MemberRemovals removals;
  private final ClusterService service;

  public MembershipFeature(
      MemberContext context,
      ClusterMembers members,
      PeerPort port,
      PeerPortClient peerPorts,
      ClusterService.Rules rules) {
    PeerPortService peerPort = new PeerPortService(context, members, this::replace);
    this.transport =
        port.transport(context.self(), context.clusterId())
            .outboundBytesMax(port.sendQueueBytes())
            .livenessTimeout(context.livenessTimeout())
            .unknownPeerHandler(peerPort)
            .build();
    // The node replaces these endpoints by those in its log.
    members.members().stream()
        .filter(member -> member.getPeerURLsCount() > 0)
        .forEach(
            member -> transport.setEndpoint(MemberList.node(member), MemberList.endpoint(member)));
    members
        .member(context.self())
        .flatMap(self -> self.getPeerURLsList().stream().findFirst())
        .ifPresent(url -> warnIfRefusedByUrl(context.self(), URI.create(url), port.listen()));
    this.changer = new MemberChanger(context, rules, transport);
    this.replacer = new MemberReplacer(context, members, changer, peerPorts);
    this.removals = new MemberRemovals(context, members, transport);
    var unused = peerPort.removed().thenAccept(removals::onReported);
    context.replica().addListener(removals::onStatus);
    this.service = new ClusterService(context, members, changer);
  }

  private CompletableFuture<Void> replace(Replacement request) {
    return replacer.replace(request);
  }

  /** Stores this member's name and client URLs, if they have changed. Completes only after a read barrier. */
  public CompletableFuture<Void> publish(Member self) {
    return changer.change(rules -> rules.publish(self));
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

  /** Returns the transport, which the Raft node starts and closes. */
  public NettyTransport transport() {
    return transport;
  }

  public CompletableFuture<Void> removed() {
    return removals.removed();
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(service.bindService());
  }
}
