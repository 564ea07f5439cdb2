package io.balsa.raft.server;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.Transport.ClientHandler;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Executes the requests of {@link RaftAdmin} on a host. Thread-safe. A {@link RaftServer} has its own; for a single node:
 *
 * <pre>{@code
 * ClientService.on(node.transport()).administration(AdminService.of(node, certificate -> true));
 * }</pre>
 */
public final class AdminService implements ClientHandler {

  /** A replica that needs longer for a linearizable read isn't ready. */
  private static final Duration READY_WITHIN = Duration.ofSeconds(1);

  private final NodeId self;
  private final Function<GroupId, List<RaftNode<?>>> nodes;
  private final @Nullable Replicas<?> replicas;
  private final Predicate<Optional<X509Certificate>> isAllowed;
  final RaftRuntime.Lane timers;

  /** Runs the steps that block, one at a time. */
  final RaftRuntime.Lane lane;

  AdminService(
      NodeId self,
      RaftRuntime runtime,
      Supplier<Stream<RaftNode<?>>> all,
      @Nullable Replicas<?> replicas,
      Predicate<Optional<X509Certificate>> isAllowed) {
    this.self = self;
    this.nodes = asked -> all.get().filter(node -> covers(asked, node.status().group())).toList();
    this.replicas = replicas;
    this.isAllowed = isAllowed;
    this.timers = runtime.lane("balsa-admin-timer");
    this.lane = runtime.lane("balsa-admin");
  }

  /**
   * Returns the service of a single node. Every member of the group needs one.
   *
   * @param isAllowed decides by the client's verified certificate, which is empty without TLS. Must not block
   */
  public static AdminService of(RaftNode<?> node, Predicate<Optional<X509Certificate>> isAllowed) {
    return new AdminService(
        node.status().self(), node.runtime(), () -> Stream.of(node), null, isAllowed);
  }

  @Override
  public CompletableFuture<Bytes> handle(Optional<X509Certificate> client, Bytes encoded) {
    if (!isAllowed.test(client)) {
      throw new IllegalStateException(
          self + " doesn't allow administration by this client; see allowAdministration");
    }
    AdminRequest request = AdminCodec.request(encoded);
    if (!request.host().isEmpty() && !request.host().equals(self.value())) {
      throw new IllegalStateException("this host is " + self + ", not " + request.host());
    }
    GroupId group = request.group();
    Bytes body = request.body();
    return switch (request.kind()) {
      case STATUS -> status(group);
      case CHANGE_MEMBERSHIP ->
          node(group)
              .changeMembership(MembershipChange.decode(body))
              .thenApply(AdminService::answer);
      case TRANSFER_LEADERSHIP ->
          node(group).transferLeadership(NodeId.of(body.toUtf8())).thenApply(done -> Bytes.EMPTY);
      case LEAVE -> onLane(() -> node(group).leave());
      case CREATE -> onLane(() -> server().create(group, Membership.decode(body)));
      case JOIN -> onLane(() -> server().join(group, Membership.decode(body)));
      case DELETE_REPLICA -> onLane(() -> server().deleteReplica(group, request.membershipMax()));
      case DELETE_GROUP -> onLane(() -> server().deleteGroup(group));
      case RECOVER -> onLane(() -> server().recover(group, request.membershipMax()));
    };
  }

  private static Bytes answer(Outcome<Membership> outcome) {
    if (outcome instanceof Outcome.Rejected<Membership> rejected) {
      throw new IllegalStateException(rejected.reason().explanation());
    }
    return Bytes.EMPTY; // The next status shows the outcome.
  }

  private CompletableFuture<Bytes> status(GroupId asked) {
    List<GroupId> deleted = select(asked, replicas == null ? Set.of() : replicas.deleted);
    List<GroupId> unopened = select(asked, replicas == null ? Set.of() : replicas.unopened);
    CompletableFuture<Boolean> tooLate = new CompletableFuture<>();
    timers.schedule(READY_WITHIN, () -> tooLate.complete(false));
    var all = nodes.apply(asked).stream().map(node -> status(node, tooLate)).toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> all.stream().map(CompletableFuture::join).toList())
        .thenApply(
            list -> AdminCodec.encodeStatus(self, replicas != null, deleted, unopened, list));
  }

  private static CompletableFuture<Bytes> status(
      RaftNode<?> node, CompletableFuture<Boolean> tooLate) {
    return tooLate.applyToEither(
        node.readBarrier().handle((index, failure) -> failure == null),
        isReady -> AdminCodec.encodeReplica(node.status(), isReady, node.stopped().isDone()));
  }

  private static List<GroupId> select(GroupId asked, Set<GroupId> groups) {
    return groups.stream().filter(group -> covers(asked, group)).toList();
  }

  private static boolean covers(GroupId asked, GroupId group) {
    return asked.equals(AdminRequest.ALL) || asked.equals(group);
  }

  private CompletableFuture<Bytes> onLane(Runnable step) {
    return CompletableFuture.runAsync(step, lane).thenApply(done -> Bytes.EMPTY);
  }

  private RaftNode<?> node(GroupId group) {
    return nodes.apply(group).stream()
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(self + " has no replica of " + group));
  }

  private Replicas<?> server() {
    if (replicas == null) {
      throw new IllegalStateException(self + " is a single node, but this needs a RaftServer");
    }
    return replicas;
  }
}
