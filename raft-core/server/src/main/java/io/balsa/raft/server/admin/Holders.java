package io.balsa.raft.server.admin;

import static io.balsa.raft.server.rpc.Obstacles.NO_OBSTACLE;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.Calls;
import io.balsa.raft.server.client.ClusterClient;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.OutcomeUnknownException;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.GroupNames;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.AdminRequest;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.server.wire.HoldersWire.HolderPage;
import io.balsa.raft.server.wire.HoldersWire.ListHolders;
import io.balsa.raft.server.wire.HoldersWire.RevokeHolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * One call that lists or revokes the holders in a group of locks or job leases. Any host with a replica can answer, so the
 * metadata group needn't serve. Not thread-safe; all methods block.
 */
public final class Holders {
  private final ClusterClient client;
  private final AdminCall call;
  private final String group;
  private boolean mayHaveRevoked;

  /** How a request reaches an endpoint: through the receiver, or directly if both are the same. */
  private record Way(String receiver, String endpoint) {}

  public Holders(ClusterClient client, AdminCall call, String group) {
    Calls.requireMayBlock();
    this.client = client;
    this.call = call;
    this.group = GroupNames.check(group);
  }

  /** Returns the holders of the names with this prefix, ordered by name and token. */
  public List<Holder> list(String prefix) {
    List<Holder> all = new ArrayList<>();
    List<HolderPage> pages = new ArrayList<>();
    do {
      ListHolders.Builder request = ListHolders.newBuilder().setPrefix(prefix);
      if (!all.isEmpty()) {
        request.setAfterName(all.getLast().getName()).setAfterToken(all.getLast().getToken());
      }
      call.repeat(() ->
          read(
              request,
              (way, page) -> {
                pages.add(page);
                return NO_OBSTACLE;
              }));
      all.addAll(pages.getLast().getHoldersList());
    } while (pages.getLast().getHasMore());
    return all;
  }

  /** Revokes a hold. Reads it first, because the command also succeeds if the hold doesn't exist. */
  public void revoke(String name, long token) {
    ListHolders.Builder lookUp =
        ListHolders.newBuilder().setPrefix(name).setAfterName(name).setAfterToken(token - 1);
    RevokeHolder revocation =
        RevokeHolder.newBuilder().setGroup(group).setName(name).setToken(token).build();
    try {
      call.repeat(() -> read(lookUp, (way, page) -> revokeIfListed(revocation, way, page)));
    } catch (RefusedException e) {
      throw mayHaveRevoked ? new OutcomeUnknownException(e.problems()) : e;
    }
  }

  private List<Problem> revokeIfListed(RevokeHolder revocation, Way way, HolderPage page) {
    if (page.getHoldersList().stream()
        .anyMatch(holder ->
            holder.getToken() == revocation.getToken()
                && holder.getName().equals(revocation.getName()))) {
      return send(way, revocation);
    } else if (mayHaveRevoked) {
      return NO_OBSTACLE;
    }
    throw new RefusedException(
        Problem.of(Cause.NO_SUCH_HOLDER)
            .withGroup(group)
            .withDetail(Long.toString(revocation.getToken())));
  }

  private List<Problem> send(Way way, RevokeHolder revocation) {
    Outcome<Bytes> outcome = ask(way, AdminRequest.newBuilder().setRevokeHolder(revocation));
    AdminAnswer answer = AdminAnswer.decode(way.endpoint(), outcome);
    mayHaveRevoked |= answer.mayHaveChanged();
    if (answer.isFinal() && !answer.isDone()) {
      throw new RefusedException(answer.obstacles());
    }
    return answer.obstacles();
  }

  /** Has a timeout of its own, because a request to the server in this process bypasses that of the dialer. */
  private Outcome<Bytes> ask(Way way, AdminRequest.Builder builder) {
    AdminRequest request = builder.setReadsAnswers(true).build();
    boolean isDirect = way.receiver().equals(way.endpoint());
    var response =
        new AdminRequests(client)
            .ask(
                way.receiver(), isDirect ? request : AdminRequests.relayTo(way.endpoint(), request))
            .exceptionally(failure -> AdminAnswer.ofFailure(way.receiver(), failure).encode(true));
    return client.runtime().awaitQuietly(response, AdminRequests.TIMEOUT.plusSeconds(1))
        ? response.join()
        : AdminAnswer.ofFailure(way.receiver(), new IOException("no response in time"))
            .encode(true);
  }

  /**
   * Asks one host after the other for a page. A host without a replica passes the request on, because the client may reach no
   * other. Returns the result of {@code onPage}, or why no host has given one.
   */
  private List<Problem> read(
      ListHolders.Builder list, BiFunction<Way, HolderPage, List<Problem>> onPage) {
    AdminRequest.Builder request = AdminRequest.newBuilder().setListHolders(list.setGroup(group));
    Set<Problem> obstacles = new LinkedHashSet<>();
    Optional<String> local = client.hosts().localHost();
    Optional<String> gateway = local;
    boolean isRefused = false;
    for (String endpoint : client.hosts().known()) {
      Set<String> receivers = new LinkedHashSet<>(gateway.stream().toList());
      receivers.add(local.orElse(endpoint));
      for (String receiver : receivers) {
        Way way = new Way(receiver, endpoint);
        Outcome<Bytes> outcome = ask(way, request);
        if (outcome instanceof Outcome.Committed<Bytes> done && !AdminAnswer.isEncodedIn(done)) {
          return onPage.apply(way, Protobuf.decode(HolderPage.parser(), done.result()));
        }
        AdminAnswer answer = AdminAnswer.decode(endpoint, outcome);
        obstacles.addAll(answer.obstacles());
        // The refusal of an older host has no cause. A newer one may serve later.
        isRefused |= answer.isFinal() && !answer.has(Cause.OTHER);
        if (answer.has(Cause.REPLICA_NOT_SERVING)) {
          gateway = Optional.of(receiver);
        }
      }
    }
    boolean mayServeLater =
        obstacles.stream().anyMatch(each -> each.cause() == Cause.REPLICA_NOT_SERVING);
    if ((isRefused && !mayServeLater)
        || obstacles.stream().allMatch(each -> each.cause() == Cause.NO_SUCH_GROUP)) {
      throw new RefusedException(List.copyOf(obstacles));
    }
    return List.copyOf(obstacles);
  }
}
