package io.balsa.raft.testkit.fleet;

import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.testkit.world.LinkSets;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** The clients and servers of a site that compete for one lock or semaphore, give up waiting, and release or revoke it. */
final class LockUsers {
  private static final int WAITERS_MAX = 4;
  private static final Duration PATIENCE = Duration.ofSeconds(100);

  private final Fleet fleet;
  private final Site site;
  private final List<Client> clients;
  private final int permits;

  /** Whether clients hold the lock for longer than a recovery of the cluster takes. */
  private final boolean holdsLong;

  private Duration ttl;

  /** For each fencing token so far, tells whether its client still believes that it holds the lock. */
  private final SortedMap<Long, BooleanSupplier> holds = new TreeMap<>();

  private final List<SimProcess> waiters = new ArrayList<>();
  private int unreportedLosses;
  private boolean isRevoking;

  LockUsers(Fleet fleet, Site site, List<Client> clients) {
    this.fleet = fleet;
    this.site = site;
    this.clients = clients;
    permits = fleet.oneIn(4) ? 2 : 1;
    holdsLong = fleet.world.isEnabled("long-holds", 0.4);
    ttl = Duration.ofSeconds(holdsLong ? 15 : 4);
  }

  void act() {
    waiters.removeIf(process -> !process.isAlive());
    if (waiters.size() == WAITERS_MAX) {
      return;
    } else if (!holds.isEmpty() && !isRevoking && fleet.oneIn(3)) {
      revokeSome();
    }
    Duration timeout = holdsLong ? ttl : Duration.ofNanos(fleet.someNanos());
    Host host = fleet.pick(site.hosts);
    Client client = fleet.pick(clients);
    long holdNanos = holdsLong ? ttl.toNanos() : fleet.someNanos() / 2;
    if (fleet.oneIn(3) && host.cluster() == site.cluster && host.server().isPresent()) {
      var _ = acquire(host.server().get(), host.process().orElseThrow(), timeout, holdNanos);
    } else {
      var _ = acquire(client.raft, client.process, timeout, holdNanos);
    }
  }

  /** Revokes the latest token or an outdated one, in the background. */
  private void revokeSome() {
    Client client = fleet.pick(clients);
    long token = fleet.oneIn(4) ? holds.firstKey() : holds.lastKey();
    isRevoking = true;
    client.process.spawn(() -> {
      client.attempt("revoke " + token, admin -> admin.revokeLock("lock", token));
      isRevoking = false;
    });
  }

  /** Tries to acquire the lock, and holds it for {@code holdNanos}. The future tells whether the lock was granted. */
  @SuppressWarnings("FutureReturnValueIgnored") // thenCompose awaits the inner future
  private CompletableFuture<Boolean> acquire(
      RaftService service, SimProcess process, Duration timeout, long holdNanos) {
    waiters.add(process);
    return CompletableFuture.supplyAsync(
            () -> service.locks().withTtl(ttl).tryAcquirePermit("lock", permits, timeout),
            process::spawn)
        .thenCompose(Function.identity())
        .handle((hold, failure) -> {
          waiters.remove(process);
          boolean isGranted = failure == null && hold.isPresent() && process.isAlive();
          if (isGranted) {
            fleet.world.check(() -> onAcquired(process, hold.get(), holdNanos));
          }
          return isGranted;
        });
  }

  private void onAcquired(SimProcess process, LockHold hold, long holdNanos) {
    fleet.world.reached(
        site.damage.named.isEmpty() ? "LOCK_ACQUIRED" : "LOCK_ACQUIRED_AFTER_RECOVERY");
    long token = hold.token();
    fleet.note(process, "holds token " + token);
    boolean isNew = holds.put(token, () -> process.isAlive() && hold.isValid()) == null;
    // Skips the checks if a recovery may have split the group, because a former majority that still
    // runs keeps renewing and granting locks.
    if (!site.damage.maySplit) {
      fleet.check(isNew, "OneHolder", () -> process + " has received the used token " + token);
      if (hold.isValid()) {
        long valid = holds.values().stream().filter(BooleanSupplier::getAsBoolean).count();
        fleet.check(
            valid <= permits, "OneHolder", () -> process + " is one of " + valid + " holders");
        fleet.check(
            permits > 1 || holds.lastKey() == token,
            "RisingTokens",
            () -> process + " has received the old token " + token);
      }
    }
    fleet.world.after(holdNanos, () -> process.spawn(() -> release(process, hold)));
  }

  private void release(SimProcess process, LockHold hold) {
    if (hold.isValid()
        || !clients.stream().map(client -> client.process).toList().contains(process)) {
      hold.close();
    } else {
      fleet.world.reached("LOCK_LOST");
      unreportedLosses++;
      var _ = hold.lost().whenComplete((done, failure) -> unreportedLosses--);
    }
  }

  /**
   * Checks the lock in a ready cluster. A client must get it, at the latest when the waiting period after a recovery has ended.
   * That client is then cut off, and a second one must get the lock, but not too early. Random faults rarely hit a holder while
   * another process waits. Blocks.
   */
  void useOnceMore() {
    Client holder = clients.get(0);
    Client rival = clients.get(clients.size() - 1);
    for (int i = 0; i < permits; i++) {
      mustAcquire(holder, ttl.toNanos());
    }
    fleet.note("net", "cuts off the holder " + holder.process);
    fleet.network.cut(
        LinkSets.between(
            List.of(holder.process.host()), site.hosts.stream().map(host -> host.address).toList()),
        ttl.toNanos());
    mustAcquire(rival, 0);
    fleet.await(
        () -> unreportedLosses == 0,
        2 * ttl.toNanos(),
        "LossIsReported",
        () -> "a holder doesn't learn that it has lost the lock");
  }

  /**
   * Revokes a hold that its client never releases, while a rival waits. The rival must get the lock after the holder has given up,
   * and the holder must keep another lock. Blocks.
   */
  void revokeOnce() {
    Client holder = clients.get(0);
    Client operator = clients.get(clients.size() - 1);
    LockHold stuck = hold(holder, "stuck");
    LockHold other = hold(holder, "other");
    var next = request(operator, "stuck");
    var wasToldFirst = next.thenApply(hold -> !stuck.isValid() && stuck.lost().isDone());
    long token = stuck.token();
    if (operator.attempt("revoke " + token, admin -> admin.revokeLock("stuck", token)).isEmpty()
        && !site.damage.maySplit) {
      fleet.await(next::isDone, ttl.toNanos(), "Revokes", () -> "a revoked lock stays taken");
      fleet.check(wasToldFirst.join(), "OneHolder", () -> "a revoked holder isn't told first");
      operator.attempt("revoke again", admin -> admin.revokeLock("stuck", token));
      fleet.world.sleep(ttl.toNanos() / 2);
      fleet.check(
          other.isValid() && next.join().isValid() && next.join().token() > token,
          "Revokes",
          () -> "a revocation has hit another hold");
      fleet.world.reached("LOCK_REVOKED");
    }
    holder.process.spawn(() -> List.of(stuck, other).forEach(LockHold::close));
    var _ = next.thenAccept(LockHold::close);
  }

  private LockHold hold(Client client, String name) {
    var hold = request(client, name);
    fleet.await(
        hold::isDone, PATIENCE.toNanos(), "Serves", () -> client.process + " doesn't get " + name);
    return hold.join();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // thenCompose awaits the inner future
  private CompletableFuture<LockHold> request(Client client, String name) {
    return CompletableFuture.supplyAsync(
            () -> client.raft.locks().withTtl(ttl).acquire(name), client.process::spawn)
        .thenCompose(Function.identity());
  }

  /**
   * Recovers the locks from a replica that has missed a grant, and lets a rival ask for the lock while its holder still relies on
   * it. Random faults rarely cause this case. Destroys all other hosts, so it must come last. Blocks.
   */
  void loseGrant() {
    Client holder = clients.get(0);
    Client operator = clients.get(clients.size() - 1);
    List<String> places =
        operator.status().group("balsa.locks").map(ClusterStatus.Group::places).orElse(List.of());
    if (places.size() < 3 || site.damage.maySplit) {
      return;
    }
    Host survivor =
        fleet.pick(places.stream().map(site::host).filter(host -> !host.isWitness).toList());
    List<Host> lost = site.hosts.stream().filter(host -> host != survivor).toList();
    List<String> others = new ArrayList<>(List.of(holder.process.host()));
    lost.forEach(host -> others.add(host.address));

    fleet.note("net", "cuts off the survivor " + survivor);
    fleet.network.cut(LinkSets.between(List.of(survivor.address), others), World.FOREVER);
    ttl = Duration.ofMinutes(1);
    for (int i = 0; i < permits; i++) {
      fleet.world.join(acquire(holder.raft, holder.process, PATIENCE, ttl.toNanos()));
    }

    lost.forEach(host -> host.empty(2 * PATIENCE.toNanos()));
    operator.recover(lost.stream().map(host -> host.name).toList());
    if (fleet.world.join(acquire(operator.raft, operator.process, PATIENCE, 0))) {
      fleet.world.reached("LOCK_ACQUIRED_AFTER_LOST_GRANT");
    }
  }

  private void mustAcquire(Client client, long holdNanos) {
    boolean isGranted = fleet.world.join(acquire(client.raft, client.process, PATIENCE, holdNanos));
    fleet.check(
        isGranted, "Serves", () -> client.process + " doesn't get the lock of the ready cluster");
  }
}
