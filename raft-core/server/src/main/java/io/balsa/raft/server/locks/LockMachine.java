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
import io.balsa.raft.server.wire.LocksWire;
import io.balsa.raft.server.wire.LocksWire.Leader;
import io.balsa.raft.server.wire.LocksWire.Lease;
import io.balsa.raft.server.wire.LocksWire.Request;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The state machine of {@code ReplicatedLocks}; see {@code locks.proto} and decision 74. */
public final class LockMachine implements RaftNode.Aware, StateMachine<Bytes> {
  /*
   * A recovery or a restore starts a new epoch, and loses the last entries of the old one. These may have granted any lock, so
   * the first command of an epoch ends all leases and opens a barrier: a lease without an owner, which outlasts every hold of
   * the old epoch. Nothing is granted until it has expired.
   *
   * The lost entries also had higher tokens. Tokens therefore keep up with the time of the entries, in microseconds, and a
   * new epoch adds a margin.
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
  private static final long CLOCK_MILLIS_MAX = (1L << 52) / 1000;

  /**
   * How far the fencing tokens jump beyond the clock after a recovery, in case the lost entries came from a leader whose clock
   * was ahead.
   */
  private static final long CLOCK_MARGIN_MICROS = Duration.ofHours(1).toMillis() * 1000;

  /**
   * How far the fencing tokens jump at least after a recovery. This covers the lost grants if the tokens were already ahead of
   * the clock.
   */
  private static final long LOST_GRANTS_MAX = 100_000_000;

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
  public void attach(CommandContext value) {
    context = value;
  }

  @Override
  public Bytes apply(EntryId id, Bytes encoded) {
    CommandContext current = Objects.requireNonNull(context);
    LocksWire.Command command = decode(LocksWire.Command.parser(), encoded);
    if (!command.hasExpire() && !isValid(command.getUpdate())) {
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
    long micros = Math.min(current.time().toEpochMilli(), CLOCK_MILLIS_MAX) * 1000;
    if (isNewEpoch) {
      startEpoch(id, micros);
    }
    table.lastToken = Math.max(table.lastToken, micros);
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

  /**
   * Returns whether a command expires leases. Only the leader may propose that, or a client could cut short the wait after a
   * recovery.
   */
  public static boolean isExpiry(Bytes command) {
    try {
      return decode(LocksWire.Command.parser(), command).hasExpire();
    } catch (CommandRefusedException e) {
      return false;
    }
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

  private void startEpoch(EntryId entry, long micros) {
    LockTable next = new LockTable(bytesMax, expiry);
    next.lastToken = Math.max(table.lastToken + LOST_GRANTS_MAX, micros + CLOCK_MARGIN_MICROS);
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
