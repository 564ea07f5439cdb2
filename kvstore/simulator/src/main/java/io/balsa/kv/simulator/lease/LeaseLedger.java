package io.balsa.kv.simulator.lease;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.LeaseView;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Every lease of a cluster from its grant to its end, as its members apply them. The counterpart of {@code History} for leases. */
public final class LeaseLedger implements MemberListener {
  private final World world;
  private final Consumer<Incarnation> onEnded;
  private final Map<Long, List<Incarnation>> byId = new HashMap<>();
  private final Map<Long, Incarnation> existing = new TreeMap<>();
  private final Map<SimMember, List<Incarnation>> byMember = new HashMap<>();

  /** The leases that the batch of commands in progress has ended. */
  private final List<Incarnation> justEnded = new ArrayList<>();

  private long newestIndex;

  /** @param onEnded called after the batch that has ended an incarnation */
  LeaseLedger(World world, Consumer<Incarnation> onEnded) {
    this.world = world;
    this.onEnded = onEnded;
  }

  /** Returns whether a lease with this id has existed at this time or later. */
  public boolean existedSince(long id, long nanos) {
    return !since(id, nanos).isEmpty();
  }

  /** Returns whether a lease with this id was revoked or has expired at this time or later. */
  public boolean endedSince(long id, long nanos) {
    return since(id, nanos).stream().anyMatch(lease -> !lease.exists() && !lease.isReplaced);
  }

  /** Returns the granted TTL of a lease; 0 if it does not exist. */
  public long ttlSeconds(long id) {
    return find(id).map(lease -> lease.ttlSeconds).orElse(0L);
  }

  boolean wasAbsentSince(long id, long nanos) {
    List<Incarnation> leases = since(id, nanos);
    return leases.isEmpty() || leases.get(0).startNanos >= nanos || endedSince(id, nanos);
  }

  /** Returns each grant of this lease id that has existed at this time or later, the oldest first. */
  List<Incarnation> since(long id, long nanos) {
    return byId.getOrDefault(id, List.of()).stream()
        .filter(lease -> lease.endNanos >= nanos)
        .toList();
  }

  Optional<Incarnation> find(long id) {
    return Optional.ofNullable(existing.get(id));
  }

  /** Returns the last entry that any member has applied. */
  long newestIndex() {
    return newestIndex;
  }

  Collection<Incarnation> existing() {
    return existing.values();
  }

  /** Returns the leases in a member's state, as the same object until they change. */
  List<Incarnation> appliedBy(SimMember member) {
    return byMember.getOrDefault(member, List.of());
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    KvStateMachine state = engine.context().state();
    MemberLeases leases = new MemberLeases(process.member(), state);
    leases.onRestored();
    state.addListener(leases);
  }

  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    for (Incarnation lease : justEnded) {
      // Skip a lease that ended earlier: a full disk has interrupted its batch, whose commands
      // aren't reported.
      if (lease.endNanos == world.now()) {
        lease.hasExpired = commands.stream().noneMatch(entry -> revokes(entry, lease));
        onEnded.accept(lease);
      }
    }
    justEnded.clear();
    if (through.index() > newestIndex && process.engine().isPresent()) {
      newestIndex = through.index();
      readCheckpoints(process.engine().orElseThrow().context().state().leases());
    }
  }

  private void readCheckpoints(LeaseView state) {
    for (LeaseRecord lease : state.all()) {
      findOrBegin(lease).checkpointMillis =
          lease.isCheckpointed()
              ? OptionalLong.of(lease.deadlineMillis() - state.clockMillis())
              : OptionalLong.empty();
    }
  }

  private static boolean revokes(Entry entry, Incarnation lease) {
    KvCommand command = CommandCodec.decode(entry.payload());
    return (command.getLeaseRevoke().getID() == lease.id && entry.index() > lease.grantIndex)
        || command.getFollowedChanges().getRevokedLeasesList().contains(lease.id);
  }

  private Incarnation findOrBegin(LeaseRecord granted) {
    List<Incarnation> all = byId.computeIfAbsent(granted.id(), id -> new ArrayList<>());
    for (Incarnation known : all) {
      if (known.grantIndex == granted.grantIndex()) {
        return known;
      }
    }
    Incarnation lease = new Incarnation(granted, world.now());
    all.add(lease);
    world.trace().note("leases", () -> lease + " begins");
    Incarnation previous = existing.put(lease.id, lease);
    if (previous != null) {
      previous.endNanos = world.now();
      previous.isReplaced = true;
    }
    return lease;
  }

  /** The leases in the state of one member, which may lag behind the ledger. */
  private final class MemberLeases implements ApplyListener {
    private final SimMember member;
    private final KvStateMachine state;
    private final Map<Long, Incarnation> applied = new HashMap<>();

    MemberLeases(SimMember member, KvStateMachine state) {
      this.member = member;
      this.state = state;
    }

    @Override
    public void onRestored() {
      applied.clear();
      world.check(
          () -> state.leases().all().forEach(lease -> applied.put(lease.id(), findOrBegin(lease))));
      publish();
    }

    private void publish() {
      byMember.put(member, new ArrayList<>(applied.values()));
    }

    @Override
    public void onLeaseGranted(LeaseRecord lease, boolean replaces) {
      applied.put(lease.id(), findOrBegin(lease));
      publish();
    }

    @Override
    public void onLeaseRevoked(long id) {
      Incarnation lease = Objects.requireNonNull(applied.remove(id));
      publish();
      if (lease.exists()) {
        world.trace().note("leases", () -> lease + " ends");
        lease.endNanos = world.now();
        existing.remove(id);
        justEnded.add(lease);
      }
    }
  }
}
