package io.balsa.kv.server;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.members.Displacement;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.members.Seniority;
import io.balsa.kv.members.Seniority.Witness;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.PeerPortClient;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.transport.netty.UnknownPeerHandler.ForeignCall;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Looks for an older cluster in the place of this member's, which may have begun empty only because directories were lost (decision
 * 104). Asks the strangers that call, and the members that are absent. Thread-safe; works on the member's timers.
 */
final class OlderClusterSearch {
  /** The period of the queries, and the time that a caller has to answer. */
  private static final Duration PERIOD = Duration.ofSeconds(3);

  /** Short, because the members of a new cluster wait for the machines that aren't running yet. */
  private static final Duration FIRST_TIMEOUT = Duration.ofMillis(500);

  private static final int CALLERS_MAX = 16;

  private final ServerConfig config;
  private final Engine engine;
  private final MemberContext member;
  private final DataDirectory directory;
  private final PeerAddresses addresses;
  private final PeerPortClient client;
  private final PeerNetwork links;
  private final Displacement displacement;
  private final CompletableFuture<Void> listened = new CompletableFuture<>();

  /** The callers that await their query, by their endpoints. Guarded by this, like the following fields. */
  private final Map<String, ForeignCall> callers = new LinkedHashMap<>();

  /** The endpoints that were asked in this period. */
  private final Set<String> asked = new HashSet<>();

  private final List<CompletableFuture<Void>> queries = new ArrayList<>();
  private boolean hasCaughtUp;

  OlderClusterSearch(
      ServerConfig config,
      Engine engine,
      MemberStart.Prepared files,
      PeerPort port,
      PeerNetwork links) {
    this.config = config;
    this.engine = engine;
    this.member = engine.context();
    this.directory = files.directory();
    this.addresses = files.addresses();
    this.client = new PeerPortClient(port);
    this.links = links;
    this.displacement = engine.membership().displacement();
  }

  /**
   * Call it when the peer port is open, before the node starts.
   *
   * @param reconnectPause the time within which any running member calls a peer that it has lost
   */
  void start(Duration reconnectPause) {
    recall();
    var _ =
        displacement
            .declared()
            .thenAcceptAsync(
                evidence -> directory.markDisplaced(raftCluster(), evidence), member.timers());
    // No peer calls at the default URL, and pods have their bootstrap record.
    boolean mayBeMissed =
        config.urls().isPeerAdvertised()
            && config.pods().isEmpty()
            && isFounder()
            && !directory.membersFile().hasBeenReady();
    member
        .timers()
        .schedule(mayBeMissed ? reconnectPause : Duration.ZERO, () -> listened.complete(null));
  }

  /** Begins the search when the member has caught up. Completes when the older cluster's running members would have been found. */
  CompletableFuture<Void> beforeReady() {
    if (!mayYield()) {
      return CompletableFuture.completedFuture(null);
    }
    return CompletableFuture.completedFuture(null)
        .thenComposeAsync(_ -> CompletableFuture.allOf(begin(), listened), member.timers())
        .thenCompose(_ -> openQueries());
  }

  private synchronized CompletableFuture<Void> begin() {
    recall(); // A repaired directory learns its cluster only from the leader.
    hasCaughtUp = true;
    askCallers();
    member.timers().repeat(PERIOD, this::repeat);
    return directory.membersFile().hasBeenReady()
        ? CompletableFuture.completedFuture(null)
        : askAbsentMembers(FIRST_TIMEOUT);
  }

  private synchronized void repeat() {
    asked.clear();
    queries.removeIf(CompletableFuture::isDone);
    askCallers();
    var _ = askAbsentMembers(PERIOD);
  }

  private void recall() {
    directory.findDisplacement(raftCluster()).ifPresent(displacement::declare);
  }

  /** Called on the transport's threads. */
  synchronized void onCall(ForeignCall call) {
    if (callers.size() < CALLERS_MAX && (!hasCaughtUp || mayYield())) {
      callers.put(call.endpoint(), call);
      if (hasCaughtUp) {
        askCallers();
      }
    }
  }

  private void askCallers() {
    for (ForeignCall call : List.copyOf(callers.values())) {
      if (asked.size() < CALLERS_MAX && asked.add(call.endpoint())) {
        callers.remove(call.endpoint());
        if (call.cluster() != raftCluster() && call.sender().value().matches("[0-9a-f]{16}")) {
          queries.add(askCaller(call));
        }
      }
    }
  }

  /** If the caller can't be asked, for example through a firewall, its ids alone may be evidence. */
  private CompletableFuture<Void> askCaller(ForeignCall call) {
    List<URI> urls = parse(call.endpoint());
    Optional<MembersResponse> ids =
        Optional.of(
                MembersResponse.newBuilder()
                    .setClusterId(call.clusterId())
                    .setRaftClusterId(call.cluster())
                    .build())
            .filter(_ -> call.receiver().equals(member.self().toNodeId()));
    // A member that has moved contacts only the addresses in its flags.
    return ask(addresses.overridesLog() ? List.of() : urls, PERIOD)
        .thenAccept(answer -> judge(MemberId.of(call.sender()), urls, answer.or(() -> ids)));
  }

  private CompletableFuture<Void> askAbsentMembers(Duration timeout) {
    return allOf(
        member.members().members().stream()
            .filter(other -> mayYield() && other.getID() != member.self().value())
            // The link to restored data works until that has a cluster.
            .filter(other ->
                !MemberList.isStarted(other)
                    || !links.observe(MemberList.node(other)).getOutbound())
            .map(other -> askMember(other, timeout)));
  }

  private CompletableFuture<Void> askMember(Member other, Duration timeout) {
    List<URI> urls = addresses.urlsOf(other);
    return ask(urls, timeout)
        .thenAccept(answer -> judge(new MemberId(other.getID()), urls, answer));
  }

  /** Completes with the first answer, or empty when all URLs have failed. */
  private CompletableFuture<Optional<MembersResponse>> ask(List<URI> urls, Duration timeout) {
    CompletableFuture<Optional<MembersResponse>> first = new CompletableFuture<>();
    var _ =
        allOf(
                urls.stream()
                    .map(url -> client.requestMembers(url, false, timeout))
                    .map(call -> call.thenAccept(answer -> first.complete(Optional.of(answer)))))
            .whenComplete((_, _) -> first.complete(Optional.empty()));
    return first;
  }

  private void judge(MemberId id, List<URI> urls, Optional<MembersResponse> answer) {
    Seniority seniority =
        new Seniority(
            engine.membership().peerPort().describeCaughtUp(),
            member.self(),
            config.initialCluster().token(),
            isFounder());
    answer
        .map(cluster -> new Witness(id, MemberUrls.texts(urls), cluster))
        .filter(seniority::yieldsTo)
        .ifPresent(witness ->
            displacement.declare(
                "member %s at %s belongs to Raft cluster %s"
                    .formatted(
                        id,
                        String.join(",", witness.peerUrls()),
                        HostIdentity.format(witness.cluster().getRaftClusterId()))));
  }

  private synchronized CompletableFuture<Void> openQueries() {
    return allOf(queries.stream());
  }

  private static CompletableFuture<Void> allOf(Stream<CompletableFuture<Void>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  private static List<URI> parse(String endpoint) {
    try {
      return MemberUrls.parse("initial-advertise-peer-urls", endpoint);
    } catch (UsageException notOfAMember) {
      return List.of();
    }
  }

  private boolean mayYield() {
    return !displacement.declared().isDone() && Seniority.mayYield(raftCluster(), isFounder());
  }

  private boolean isFounder() {
    return directory.identity().origin().isFounder();
  }

  private long raftCluster() {
    return member.node().identity().cluster();
  }
}
