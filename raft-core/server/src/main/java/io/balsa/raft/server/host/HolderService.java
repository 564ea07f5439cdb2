package io.balsa.raft.server.host;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.locks.LeaseMachine;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.server.rpc.AdminAnswer;
import io.balsa.raft.server.rpc.Obstacles;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.server.wire.HoldersWire.HolderPage;
import io.balsa.raft.server.wire.HoldersWire.ListHolders;
import io.balsa.raft.server.wire.HoldersWire.RevokeHolder;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.StateMachine;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and revokes the holders of locks and job leases for an administrator. It bypasses the groups' queries and commands, which
 * every client can send. Thread-safe; no method blocks.
 */
final class HolderService {
  private static final Logger log = LoggerFactory.getLogger(HolderService.class);
  private static final int PAGE_BYTES_TARGET = 2 << 20;
  private static final Comparator<Holder> ORDER =
      Comparator.comparing(Holder::getName).thenComparingLong(Holder::getToken);

  private final ServerContext server;
  private final Map<String, Open> groups = new ConcurrentHashMap<>();

  private record Open(RaftNode<?> node, StateMachine<Bytes> machine) {}

  HolderService(ServerContext server) {
    this.server = server;
  }

  /** Uses a replica until it stops. The node must withhold a state that is known to be wrong. */
  void add(String name, RaftNode<?> node, StateMachine<Bytes> machine) {
    Open open = new Open(node, machine);
    groups.put(name, open);
    var _ = node.stopped().whenComplete((done, failure) -> groups.remove(name, open));
  }

  /** Returns a {@link HolderPage}, or an {@link AdminAnswer} that says why there is none. */
  CompletableFuture<Outcome<Bytes>> list(ListHolders request) {
    Open open = groups.get(request.getGroup());
    if (open == null || !(open.machine() instanceof LeaseMachine machine)) {
      return CompletableFuture.completedFuture(whyNot(request.getGroup()).encode(true));
    }
    return open.node()
        .query(ReadMode.LINEARIZABLE, () -> page(machine, request))
        .handle((page, failure) ->
            failure != null
                ? notServing(request.getGroup()).encode(true)
                : new Outcome.Committed<>(EntryId.ZERO, page));
  }

  private Bytes page(LeaseMachine machine, ListHolders request) {
    Holder after =
        Holder.newBuilder()
            .setName(request.getAfterName())
            .setToken(request.getAfterToken())
            .build();
    var holders =
        machine
            .holders(
                name ->
                    name.startsWith(request.getPrefix()) && name.compareTo(after.getName()) >= 0,
                server.runtime().currentTimeMillis())
            .filter(holder -> ORDER.compare(holder, after) > 0)
            .sorted(ORDER)
            .iterator();
    HolderPage.Builder page = HolderPage.newBuilder();
    for (int bytes = 0; bytes < PAGE_BYTES_TARGET && holders.hasNext(); ) {
      Holder holder = holders.next();
      page.addHolders(holder);
      bytes += holder.getSerializedSize();
    }
    return Protobuf.encode(page.setHasMore(holders.hasNext()));
  }

  CompletableFuture<AdminAnswer> revoke(RevokeHolder request) {
    String group = request.getGroup();
    Open open = groups.get(group);
    if (open == null || !(open.machine() instanceof LeaseMachine machine)) {
      return CompletableFuture.completedFuture(whyNot(group));
    }
    Bytes command = machine.revocation(request.getName(), request.getToken());
    return open.node()
        .propose(SessionStateMachine.withoutSession(command))
        .thenApply(outcome ->
            switch (outcome) {
              case Outcome.Committed<?> _ -> {
                log.warn(
                    "{}: an administrator has revoked the hold {} of {}",
                    server.name(),
                    request.getToken(),
                    group);
                yield AdminAnswer.DONE;
              }
              case Outcome.Refused<?> refused ->
                  AdminAnswer.refused(
                      List.of(
                          problem(Cause.REVOCATION_UNFINALIZED, group)
                              .withDetail(refused.reason())));
              case Outcome.Rejected<?> _ -> notServing(group);
              case Outcome.Unknown<?> _ ->
                  AdminAnswer.unconfirmed(
                      problem(Cause.UNCONFIRMED, group)
                          .withDetail(group + " hasn't confirmed the revocation"));
            });
  }

  private AdminAnswer whyNot(String group) {
    if (groups.containsKey(group)) {
      return AdminAnswer.refused(Obstacles.invalid(group + " has no job leases").problems());
    }
    return server.metadataForClients().liveNames().contains(group)
        ? notServing(group)
        : AdminAnswer.later(Problem.of(Cause.NO_SUCH_GROUP).withGroup(group));
  }

  private AdminAnswer notServing(String group) {
    return AdminAnswer.later(problem(Cause.REPLICA_NOT_SERVING, group));
  }

  private Problem problem(Cause cause, String group) {
    return Problem.of(cause).withHost(server.name()).withGroup(group);
  }
}
