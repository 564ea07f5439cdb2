package io.balsa.raft.server.locks;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.expiry.LeaseTimer;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.server.locks.LockTable.Owner;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Command.KindCase;
import io.balsa.raft.server.wire.LocksWire.Leader;
import io.balsa.raft.server.wire.LocksWire.Lease;
import io.balsa.raft.server.wire.LocksWire.Request;
import io.balsa.raft.server.wire.LocksWire.Revoke;
import io.balsa.raft.server.wire.LocksWire.SnapshotHeader;
import io.balsa.raft.server.wire.LocksWire.Ticket;
import io.balsa.raft.server.wire.LocksWire.Update;
import io.balsa.raft.server.wire.LocksWire.UpdateResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.spi.CommandContext;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.spi.StateMachine.CommandRefusedException;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state machine of {@code ReplicatedLocks}; see {@code locks.proto} and decision 74. */
public final class LockMachine implements LeaseMachine, RaftNode.Aware, StateMachine<Bytes> {
  /*
   * A recovery or a restore starts a new epoch, and loses the last entries of the old one. These may have granted any lock, so
   * the first command of an epoch ends all leases and opens a barrier: a lease without an owner, which outlasts every hold of
   * the old epoch. Nothing is granted until it has expired.
   *
   * The lost entries also had higher tokens. Tokens therefore keep up with the time of the entries, in microseconds, and a
   * new epoch adds a margin. So does a new group, which may replace one that has added it.
   *
   * A revocation takes no lock away, because its holder may still rely on it. It refuses the renewals of the holder's lease
   * until one of them releases the lock. So either the holder gives up this lock, or its whole lease expires.
   */
  public static final Duration TTL_MIN = Duration.ofMillis(100);
  public static final Duration TTL_MAX = Duration.ofDays(1);

  /**
   * The longest time for which a holder relies on its lease without a renewal, even with a longer TTL. After a recovery, no lock
   * is granted for this time. It is a constant, because lost entries could have changed a setting. Never lower it.
   */
  public static final Duration TRUST_MAX = Duration.ofMinutes(1);

  public static final int TEXT_CHARS_MAX = 1024;
  public static final long BYTES_MAX = 128L << 20;
  private static final int LEASES_MAX = 100_000;
  private static final int GRANTS_PER_RESULT_MAX = 1024;

  /**
   * The latest time from which fencing tokens are derived, in the year 2112. Whatever a clock says, tokens stay below 2^53, so
   * that a double holds them.
   */
  static final long CLOCK_MILLIS_MAX = (1L << 52) / 1000;

  /**
   * How far the fencing tokens jump beyond the clock after a recovery, in case the lost entries came from a leader whose clock
   * was ahead.
   */
  private static final long CLOCK_MARGIN_MICROS = Duration.ofHours(1).toMillis() * 1000;

  /** How far the fencing tokens jump at least after a recovery, if the state lacks the time of its last command. */
  private static final long LOST_GRANTS_MAX = 100_000_000;

  /**
   * Otherwise, they jump by the time since that command plus this, because a microsecond has at most one grant. It is far less
   * than the wait after a recovery, so that a series of recoveries doesn't carry the tokens beyond the clock's margin.
   */
  private static final long LOST_GRANTS_MIN = 10_000_000;

  /** Limits that time, so that a clock which once showed 1970 doesn't use up the tokens. */
  private static final long LOST_MILLIS_MAX = Duration.ofDays(365).toMillis();

  private final long bytesMax;
  private final LeaseTimer<Lease> expiry = new LeaseTimer<>(LockMachine::report, this::isNewEpoch);
  private LockTable table;
  private volatile long epoch;
  private @Nullable CommandContext context;

  public LockMachine(long bytesMax) {
    this.bytesMax = bytesMax;
    this.table = new LockTable(bytesMax, expiry);
  }

  List<Lease> leases() {
    return table.leases();
  }

  @Override
  public void onNodeCreated(RaftNode<?> node) {
    expiry.start(node);
    node.addListener(status -> expiry.wake());
  }

  /**
   * Returns whether a recovery or restore has begun an epoch in which no command was applied yet. The first command starts the
   * wait for lost leases to expire, which shouldn't depend on a client's request. Thread-safe.
   */
  private boolean isNewEpoch(NodeStatus status) {
    return new EntryId(status.term(), 0).epoch() != epoch;
  }

  private static Bytes report(List<LeaseTimer.Age<Lease>> due) {
    LocksWire.Command.Builder command = LocksWire.Command.newBuilder();
    command.getExpireBuilder().addAllLeases(due.stream().map(LeaseTimer.Age::state).toList());
    return SessionStateMachine.withoutSession(Protobuf.encode(command));
  }

  @Override
  public int version() {
    return VERSION_WITH_REVOCATIONS;
  }

  @Override
  public int requiredVersion(Bytes command) {
    return kindOf(command) == KindCase.REVOKE ? VERSION_WITH_REVOCATIONS : 0;
  }

  @Override
  public void attach(CommandContext value) {
    context = value;
  }

  @Override
  public Bytes apply(EntryId id, Bytes encoded) {
    CommandContext current = Objects.requireNonNull(context);
    LocksWire.Command command = decode(LocksWire.Command.parser(), encoded);
    boolean hasRevocations = current.version() >= VERSION_WITH_REVOCATIONS;
    boolean isRevocation = hasRevocations && command.hasRevoke();
    if (!command.hasExpire() && !isRevocation && !isValid(command.getUpdate())) {
      throw new CommandRefusedException("the command wasn't created by ReplicatedLocks");
    }
    boolean isNewEpoch = id.epoch() != epoch;
    if (command.hasUpdate()
        && !isNewEpoch
        && table.leaseCount() >= LEASES_MAX
        && table.find(command.getUpdate().getLease()) == null) {
      throw new CommandRefusedException(
          "the locks already have "
              + LEASES_MAX
              + " leases, one for each process and TTL; use fewer different TTLs");
    }
    long millis = Math.min(current.time().toEpochMilli(), CLOCK_MILLIS_MAX);
    if (isNewEpoch) {
      startEpoch(id, millis);
    }
    boolean isNewGroup = hasRevocations && table.lastToken == 0;
    table.lastToken =
        Math.max(table.lastToken, millis * 1000 + (isNewGroup ? CLOCK_MARGIN_MICROS : 0));
    table.lastMillis = hasRevocations ? millis : 0;
    if (isRevocation) {
      revoke(command.getRevoke());
    }
    Bytes result =
        command.hasUpdate()
            ? Protobuf.encode(update(command.getUpdate(), id.index()))
            : Bytes.EMPTY;
    command.getExpire().getLeasesList().forEach(this::expire);
    for (long lease : table.takeWoken()) {
      if (lease != command.getUpdate().getLease()) { // The result tells the caller its own grants.
        current.publish(Bytes.ofLong(lease), lastUnseenToken(lease));
      }
    }
    return result;
  }

  @Override
  public boolean isReserved(Bytes command) {
    KindCase kind = kindOf(command);
    return kind == KindCase.EXPIRE || kind == KindCase.REVOKE;
  }

  private static KindCase kindOf(Bytes command) {
    try {
      return decode(LocksWire.Command.parser(), command).getKindCase();
    } catch (CommandRefusedException e) {
      return KindCase.KIND_NOT_SET;
    }
  }

  @Override
  public Bytes revocation(String name, long token) {
    return Protobuf.encode(
        LocksWire.Command.newBuilder()
            .setRevoke(Revoke.newBuilder().setName(name).setToken(token)));
  }

  /** Also shortens the holder's lease to the time for which a holder relies on it, because it may have crashed. */
  private void revoke(Revoke revoke) {
    table
        .revoke(revoke.getName(), revoke.getToken())
        .ifPresent(owner -> {
          long ttlNanos = Math.min(owner.lease.getTtlNanos(), TRUST_MAX.toNanos());
          table.put(owner.lease.toBuilder().setTtlNanos(ttlNanos).build());
        });
  }

  @Override
  public Stream<Holder> holders(Predicate<String> names, long nowMillis) {
    return table.granted(names).map(ticket -> holderOf(ticket, nowMillis));
  }

  private Holder holderOf(Ticket ticket, long nowMillis) {
    Request request = ticket.getRequest();
    Holder.Builder holder =
        Holder.newBuilder()
            .setName(request.getName())
            .setToken(ticket.getToken())
            .setHost(OriginText.decode(request.getHost()))
            .setPid(request.getPid())
            .setThread(OriginText.decode(request.getThread()))
            .setIsEnding(ticket.getRevoked())
            .setPermits(request.getPermits())
            .setCandidate(request.getCandidate())
            .setWaiters(table.waiterCount(request.getName()));
    if (ticket.getGrantedMillis() != 0) {
      holder.setAgeMillis(Math.max(0, nowMillis - ticket.getGrantedMillis()));
    }
    return holder.build();
  }

  private static boolean isValid(Update update) {
    return update.getTtlNanos() >= TTL_MIN.toNanos()
        && update.getTtlNanos() <= TTL_MAX.toNanos()
        && update.getRequestsList().stream().allMatch(LockMachine::isValid);
  }

  private static boolean isValid(Request request) {
    return request.getPermits() > 0
        && Math.max(request.getName().length(), request.getCandidate().length()) <= TEXT_CHARS_MAX;
  }

  private void startEpoch(EntryId entry, long millis) {
    long lostGrants =
        table.lastMillis == 0
            ? LOST_GRANTS_MAX
            : LOST_GRANTS_MIN + Math.clamp(millis - table.lastMillis, 0, LOST_MILLIS_MAX) * 1000;
    LockTable next = new LockTable(bytesMax, expiry);
    next.lastToken = Math.max(table.lastToken + lostGrants, millis * 1000 + CLOCK_MARGIN_MICROS);
    next.barrier = 0L;
    next.put(
        Lease.newBuilder()
            .setOpenedAt(entry.index())
            .setSequence(Long.MAX_VALUE) // No update can renew it.
            .setTtlNanos(TRUST_MAX.toNanos())
            .build());
    table = next;
    epoch = entry.epoch();
  }

  private UpdateResult.Builder update(Update update, long index) {
    Owner known = table.find(update.getLease());
    long openedAt = known == null ? index : known.lease.getOpenedAt();
    boolean hasEnded =
        update.getOpenedAt() != 0 && (known == null || update.getOpenedAt() != openedAt);
    if (hasEnded || (known != null && update.getSequence() <= known.lease.getSequence())) {
      return UpdateResult.newBuilder();
    } else if (known != null && !update.getReleasesList().containsAll(known.revoked.keySet())) {
      return UpdateResult.newBuilder().addAllRevoked(known.revoked.values());
    }
    Lease.Builder lease =
        Lease.newBuilder()
            .setId(update.getLease())
            .setOpenedAt(openedAt)
            .setSequence(update.getSequence())
            .setTtlNanos(update.getTtlNanos())
            .setSeenToken(update.getSeenToken());
    table.put(lease.build());
    Owner owner = Objects.requireNonNull(table.find(update.getLease()));
    UpdateResult.Builder result = UpdateResult.newBuilder().setOpenedAt(openedAt);
    update.getReleasesList().forEach(number -> table.release(owner, number));
    update
        .getRequestsList()
        .forEach(request -> table.request(owner, request).ifPresent(result::addRefusals));
    if (owner.tickets.isEmpty()) { // It only remains to stop delayed updates.
      table.put(lease.setTtlNanos(Math.min(update.getTtlNanos(), TRUST_MAX.toNanos())).build());
    }
    var grants = owner.unseen.values().iterator();
    while (grants.hasNext() && result.getGrantsCount() < GRANTS_PER_RESULT_MAX) {
      result.addGrants(grants.next());
    }
    return result.setHasMoreGrants(grants.hasNext());
  }

  private void expire(Lease lease) {
    Owner owner = table.find(lease.getId());
    if (owner != null && owner.lease.equals(lease)) {
      table.end(owner);
    }
  }

  @Override
  public Bytes query(Bytes encoded) {
    LocksWire.Query query = decode(LocksWire.Query.parser(), encoded);
    if (query.hasLease()) {
      return lastUnseenToken(query.getLease());
    }
    Leader.Builder leader = Leader.newBuilder();
    table.leader(query.getElection()).ifPresent(leader::setCandidate);
    return Protobuf.encode(leader);
  }

  private Bytes lastUnseenToken(long lease) {
    Owner owner = table.find(lease);
    if (owner != null && !owner.revoked.isEmpty()) {
      return Bytes.ofLong(Long.MAX_VALUE); // The process then sends an update, as for a grant.
    }
    return Bytes.ofLong(owner == null || owner.unseen.isEmpty() ? 0 : owner.unseen.lastKey());
  }

  static Bytes grantsQuery(long lease) {
    return Protobuf.encode(LocksWire.Query.newBuilder().setLease(lease));
  }

  @Override
  public Snapshot capture() {
    List<Lease> leases = table.leases();
    List<Ticket> tickets = table.tickets();
    SnapshotHeader.Builder header =
        SnapshotHeader.newBuilder()
            .setEpoch(epoch)
            .setLastToken(table.lastToken)
            .setLastPosition(table.lastPosition)
            .setLastMillis(table.lastMillis)
            .setLeases(leases.size())
            .setTickets(tickets.size());
    if (table.barrier != null) {
      header.setBarrier(table.barrier);
    }
    return sink -> {
      for (List<? extends MessageLite> part : List.of(List.of(header.build()), leases, tickets)) {
        for (MessageLite message : part) {
          message.writeDelimitedTo(sink);
        }
      }
    };
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
    SnapshotHeader header = read(SnapshotHeader.parser(), snapshot);
    LockTable restored = new LockTable(bytesMax, expiry);
    restored.lastToken = header.getLastToken();
    restored.lastPosition = header.getLastPosition();
    restored.lastMillis = header.getLastMillis();
    restored.barrier = header.hasBarrier() ? header.getBarrier() : null;
    for (int i = 0; i < header.getLeases(); i++) {
      restored.put(read(Lease.parser(), snapshot));
    }
    for (int i = 0; i < header.getTickets(); i++) {
      restored.add(read(Ticket.parser(), snapshot));
    }
    var _ = restored.takeWoken(); // Their commands have published these grants.
    table = restored;
    epoch = header.getEpoch();
  }

  private static <M> M read(Parser<M> parser, DataInputStream snapshot) throws IOException {
    M message = parser.parseDelimitedFrom(snapshot);
    if (message == null) {
      throw new EOFException("the snapshot of the locks is too short");
    }
    return message;
  }

  @Override
  public String describeCommand(Bytes command) {
    return describe(LocksWire.Command.parser(), command);
  }

  @Override
  public String describeResult(Bytes command, Bytes result) {
    return describe(UpdateResult.parser(), result);
  }

  private static String describe(Parser<?> parser, Bytes message) {
    try {
      return decode(parser, message).toString().replaceAll("\\s+", " ").strip();
    } catch (CommandRefusedException e) {
      return message.toString();
    }
  }

  @Override
  public String describeState() {
    return table.tickets().stream()
        .map(ticket ->
            ticket.getRequest().getName()
                + (ticket.getToken() == 0 ? " awaited" : " held with " + ticket.getToken()))
        .collect(Collectors.joining(", "));
  }

  static <M> M decode(Parser<M> parser, Bytes bytes) {
    try {
      return parser.parseFrom(bytes.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new CommandRefusedException("the message of the locks is malformed");
    }
  }
}
