package io.balsa.raft.server.locks;

import io.balsa.raft.expiry.LeaseTimer;
import io.balsa.raft.server.wire.LocksWire.Grant;
import io.balsa.raft.server.wire.LocksWire.Lease;
import io.balsa.raft.server.wire.LocksWire.Refusal;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.server.wire.LocksWire.Ticket;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leases of all processes, and a queue of tickets for each name in use. Adding, granting or removing a ticket takes
 * logarithmic time. Used only by the apply thread.
 */
final class LockTable {
  /** The estimated heap for a ticket and its queue, without the strings. */
  private static final int TICKET_BYTES = 512;

  private final long bytesMax;
  private final LeaseTimer<Lease> expiry;
  private final Map<Long, Owner> owners = new TreeMap<>();
  private final Map<String, Queue> queues = new HashMap<>();

  /** The leases with new grants or revocations since {@link #takeWoken}. Not part of the replicated state. */
  private final SortedSet<Long> woken = new TreeSet<>();

  private long bytes;

  /** The latest fencing token. All names share it, so that tokens rise although unused names are forgotten. */
  long lastToken;

  long lastPosition;

  /** The time of the latest command; 0 until the group's version records times. */
  long lastMillis;

  /** The id of the lease that blocks all grants after a recovery or restore, until it expires; otherwise null. */
  @Nullable Long barrier;

  /** One process's lease with its tickets, which are its waiting and granted lock requests. */
  static final class Owner {
    Lease lease = Lease.getDefaultInstance();

    /** The lease's tickets, by the numbers of their requests. */
    final TreeMap<Long, Ticket> tickets = new TreeMap<>();

    /** The grants that the process may not have received, by token. */
    final TreeMap<Long, Grant> unseen = new TreeMap<>();

    /** The grants that the process must release before its lease is renewed again, by the numbers of their requests. */
    final TreeMap<Long, Grant> revoked = new TreeMap<>();
  }

  private static final class Queue {
    final int permits;
    final TreeMap<Long, Ticket> waiters = new TreeMap<>();
    int holders;
    String candidate = "";

    Queue(int permits) {
      this.permits = permits;
    }
  }

  /** Creates an empty table. Clears the expiry timer, which an earlier table may have used. */
  LockTable(long bytesMax, LeaseTimer<Lease> expiry) {
    this.expiry = expiry;
    expiry.forgetAll();
    this.bytesMax = bytesMax;
  }

  @Nullable Owner find(long lease) {
    return owners.get(lease);
  }

  /** Adds or replaces a lease, and keeps its tickets. */
  void put(Lease lease) {
    Owner owner = owners.getOrDefault(lease.getId(), new Owner());
    owner.lease = lease;
    owner.unseen.headMap(lease.getSeenToken(), true).clear();
    owners.put(lease.getId(), owner);
    expiry.watch(lease.getId(), lease, lease.getTtlNanos());
  }

  /** Removes a lease, and grants its locks and permits to the next waiters. */
  void end(Owner owner) {
    List<Ticket> tickets = List.copyOf(owner.tickets.values());
    expiry.forget(owner.lease.getId());
    tickets.forEach(this::remove);
    owners.remove(owner.lease.getId());
    woken.remove(owner.lease.getId());
    tickets.forEach(ticket -> grant(ticket.getRequest().getName()));
    if (Objects.equals(barrier, owner.lease.getId())) {
      barrier = null;
      new TreeSet<>(queues.keySet()).forEach(this::grant);
    }
  }

  /**
   * Queues a ticket for a lock request, unless it already has one. If the request is refused, returns the reason, and leaves no
   * ticket.
   */
  Optional<Refusal> request(Owner owner, Request request) {
    Refusal.Builder refusal = Refusal.newBuilder().setNumber(request.getNumber());
    if (!owner.tickets.containsKey(request.getNumber())) {
      Queue queue = queues.get(request.getName());
      if (queue != null && queue.permits != request.getPermits()) {
        return Optional.of(
            refusal.setReason(Refusal.Reason.OTHER_PERMITS).setPermits(queue.permits).build());
      }
      if (bytes + bytesOf(request) > bytesMax) {
        return Optional.of(refusal.setReason(Refusal.Reason.FULL).build());
      }
      add(
          Ticket.newBuilder()
              .setLease(owner.lease.getId())
              .setRequest(request)
              .setPosition(++lastPosition)
              .build());
      grant(request.getName());
    }
    Ticket ticket = Objects.requireNonNull(owner.tickets.get(request.getNumber()));
    if (ticket.getToken() != 0 || request.getMayWait()) {
      return Optional.empty();
    }
    remove(ticket);
    return Optional.of(refusal.setReason(Refusal.Reason.TAKEN).build());
  }

  void release(Owner owner, long number) {
    Ticket ticket = owner.tickets.get(number);
    if (ticket != null) {
      remove(ticket);
      grant(ticket.getRequest().getName());
    }
  }

  /** Marks a granted ticket as revoked, and returns its owner; empty if the name lacks this token, or it was revoked before. */
  Optional<Owner> revoke(String name, long token) {
    Optional<Ticket> held =
        granted(name::equals)
            .filter(ticket -> ticket.getToken() == token && !ticket.getRevoked())
            .findAny();
    held.ifPresent(ticket -> {
      remove(ticket);
      add(ticket.toBuilder().setRevoked(true).build());
    });
    return held.map(this::ownerOf);
  }

  /** Gives the free permits of a name to its first waiters. */
  private void grant(String name) {
    Queue queue = queues.get(name);
    while (barrier == null
        && queue != null
        && queue.holders < queue.permits
        && !queue.waiters.isEmpty()) {
      Ticket first = queue.waiters.firstEntry().getValue();
      queue.waiters.remove(first.getPosition());
      add(first.toBuilder().setToken(++lastToken).setGrantedMillis(lastMillis).build());
    }
  }

  /** Stores a ticket (a waiting or granted lock request). A granted ticket replaces the waiting one of the same request. */
  void add(Ticket ticket) {
    Request request = ticket.getRequest();
    Owner owner = ownerOf(ticket);
    if (owner.tickets.put(request.getNumber(), ticket) == null) {
      bytes += bytesOf(request);
    }
    Queue queue =
        queues.computeIfAbsent(request.getName(), name -> new Queue(request.getPermits()));
    long token = ticket.getToken();
    if (token == 0) {
      queue.waiters.put(ticket.getPosition(), ticket);
      return;
    }
    queue.holders++;
    queue.candidate = request.getCandidate();
    Grant grant = Grant.newBuilder().setNumber(request.getNumber()).setToken(token).build();
    if (ticket.getRevoked()) {
      owner.revoked.put(request.getNumber(), grant);
      woken.add(ticket.getLease());
    } else if (token > owner.lease.getSeenToken()) {
      owner.unseen.put(token, grant);
      woken.add(ticket.getLease());
    }
  }

  private void remove(Ticket ticket) {
    Request request = ticket.getRequest();
    ownerOf(ticket).tickets.remove(request.getNumber());
    ownerOf(ticket).unseen.remove(ticket.getToken());
    ownerOf(ticket).revoked.remove(request.getNumber());
    bytes -= bytesOf(request);
    Queue queue = Objects.requireNonNull(queues.get(request.getName()));
    if (queue.waiters.remove(ticket.getPosition()) == null) {
      queue.holders--;
    }
    if (queue.holders == 0 && queue.waiters.isEmpty()) {
      queues.remove(request.getName());
    }
  }

  private Owner ownerOf(Ticket ticket) {
    return Objects.requireNonNull(owners.get(ticket.getLease()));
  }

  private static long bytesOf(Request request) {
    return TICKET_BYTES + 2L * request.getSerializedSize();
  }

  Optional<String> leader(String name) {
    return Optional.ofNullable(queues.get(name))
        .filter(queue -> queue.holders > 0)
        .map(queue -> queue.candidate);
  }

  /** Returns the granted tickets of the selected names. Visits all tickets. */
  Stream<Ticket> granted(Predicate<String> names) {
    return owners.values().stream()
        .flatMap(owner -> owner.tickets.values().stream())
        .filter(ticket -> ticket.getToken() != 0 && names.test(ticket.getRequest().getName()));
  }

  int waiterCount(String name) {
    return Objects.requireNonNull(queues.get(name)).waiters.size();
  }

  Collection<Long> takeWoken() {
    List<Long> taken = List.copyOf(woken);
    woken.clear();
    return taken;
  }

  int leaseCount() {
    return owners.size();
  }

  List<Lease> leases() {
    return owners.values().stream().map(owner -> owner.lease).toList();
  }

  List<Ticket> tickets() {
    return owners.values().stream().flatMap(owner -> owner.tickets.values().stream()).toList();
  }
}
