package io.balsa.raft.testkit.contract;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.log.Lineage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Generates valid messages of every kind. The same seed generates the same messages. Not thread-safe. */
@Internal
public final class RandomMessages {
  /** The number of message kinds. */
  public static final int KINDS = 24;

  private static final int PAYLOAD_BYTES_MAX = 200;
  private static final int LIST_SIZE_MAX = 6;

  private final Random random;

  public RandomMessages(long seed) {
    random = new Random(seed);
  }

  /** Returns one message of each kind. */
  public List<GroupMessage> oneOfEach() {
    List<GroupMessage> all = new ArrayList<>();
    for (int kind = 0; kind < KINDS; kind++) {
      all.add(new GroupMessage(group(), ofKind(kind), sender()));
    }
    return all;
  }

  public GroupMessage next() {
    return new GroupMessage(group(), ofKind(random.nextInt(KINDS)), sender());
  }

  private HostIdentity sender() {
    return new HostIdentity(random.nextLong(), random.nextLong());
  }

  private Message ofKind(int kind) {
    return switch (kind) {
      case 0 -> new Message.PreVoteRequest(number(), entryId());
      case 1 -> preVoteResponse();
      case 2 -> new Message.VoteRequest(number(), entryId(), random.nextBoolean());
      case 3 -> new Message.VoteResponse(number(), random.nextBoolean());
      case 4 -> appendRequest();
      case 5 -> new Message.AppendAccepted(number(), number());
      case 6 -> new Message.AppendRejected(number(), number(), entryId(), 0);
      case 7 ->
          new Message.HeartbeatRequest(
              number(),
              new EntryId(0, number()),
              number(),
              random.nextBoolean() ? Optional.of(entryId()) : Optional.empty(),
              false,
              false,
              0,
              number());
      case 8 ->
          new Message.HeartbeatResponse(
              number(), number(), false, random.nextBoolean(), random.nextInt(-1, 3), number());
      case 9 -> new Message.TimeoutNow(number(), 0);
      case 10 -> new Message.ProposeRequest(number(), number(), commands());
      case 11 -> new Message.ProposeAccepted(number(), number(), entryId(), count());
      case 12 -> new Message.ProposeRejected(number(), number(), count(), reason());
      case 13 -> new Message.ReadIndexRequest(number(), random.nextLong());
      case 14 -> new Message.ReadIndexResponse(number(), random.nextLong(), number());
      case 15 -> snapshotChunk();
      case 16 ->
          new Message.InstallSnapshotResponse(
              number(), random.nextLong(), number() - 1, bytes(), number());
      case 17 -> new Message.HostHeartbeat(random.nextLong(), random.nextBoolean());
      case 18 -> new Message.Introduction(bytes());
      case 19 -> new Message.Contradiction(number());
      case 20 -> new Message.Outvoted(number(), random.nextLong(), List.copyOf(nodes("voter-")));
      case 21 -> abridgedAppend();
      case 22 -> new Message.Ping(random.nextLong());
      case 23 -> pong();
      default -> throw new AssertionError("there is no kind " + kind);
    };
  }

  private Message pong() {
    SortedMap<NodeId, Long> roundTrips = new TreeMap<>();
    nodes("host-").forEach(peer -> roundTrips.put(peer, number()));
    return new Message.Pong(random.nextLong(), random.nextLong(), random.nextBoolean(), roundTrips);
  }

  private Message.PreVoteResponse preVoteResponse() {
    long term = number();
    long proposedTerm = number();
    boolean granted = random.nextBoolean();
    return random.nextBoolean()
        ? new Message.PreVoteResponse(
            term, proposedTerm, granted, Optional.of(entryId()), lineage())
        : new Message.PreVoteResponse(term, proposedTerm, granted);
  }

  private Message abridgedAppend() {
    Message.AppendRequest append = appendRequest();
    return new Message.AbridgedAppend(
        append,
        IntStream.range(0, append.entries().size())
            .filter(position -> append.entries().get(position).kind() == Entry.Kind.COMMAND)
            .mapToObj(position ->
                new Message.AbridgedAppend.Reference(position, number(), random.nextInt()))
            .toList());
  }

  private Message.AppendRequest appendRequest() {
    EntryId prev = new EntryId(number() / 2, number() / 2);
    List<Entry> entries = new ArrayList<>();
    long term = prev.term();
    for (int i = 1, count = random.nextInt(LIST_SIZE_MAX); i <= count; i++) {
      term += random.nextInt(2);
      entries.add(entry(new EntryId(term, prev.index() + i)));
    }
    return new Message.AppendRequest(term + random.nextInt(2), prev, number(), entries, number());
  }

  private Entry entry(EntryId id) {
    Entry entry =
        switch (random.nextInt(3)) {
          case 0 -> random.nextBoolean() ? Entry.noop(id) : Lineage.firstEntry(id, number());
          case 1 -> Entry.command(id, bytes());
          default -> Entry.membership(id, membership());
        };
    return (random.nextBoolean() ? entry.forWitness() : entry).withTime(number());
  }

  private Bytes lineage() {
    return Lineage.EMPTY.with(Lineage.firstEntry(entryId(), number())).encode();
  }

  private Message snapshotChunk() {
    EntryId last = entryId();
    EntryId changed = new EntryId(last.term(), last.index() / 2);
    SnapshotMeta meta =
        new SnapshotMeta(last, new MembershipEntry(changed, membership()), number(), lineage());
    return new Message.InstallSnapshotRequest(
        number(),
        meta,
        random.nextLong(),
        number(),
        bytes(),
        random.nextBoolean(),
        count(),
        number());
  }

  private Membership membership() {
    SortedSet<NodeId> learners = nodes("learner-");
    SortedSet<NodeId> promotable =
        random.nextBoolean() || learners.isEmpty()
            ? new TreeSet<>()
            : learners.headSet(learners.last());
    SortedSet<NodeId> voters = nodes("voter-");
    SortedMap<NodeId, String> endpoints = new TreeMap<>();
    if (random.nextBoolean()) {
      voters.forEach(voter -> endpoints.put(voter, voter + ":" + random.nextInt()));
    }
    Membership membership =
        new Membership(voters, nodes("old-"), learners, promotable).withEndpoints(endpoints);
    if (random.nextBoolean()) {
      SortedMap<NodeId, Bytes> data = new TreeMap<>();
      voters.forEach(voter -> data.put(voter, Bytes.ofLong(random.nextLong())));
      membership = membership.withData(new Membership.Data(data, Bytes.ofLong(random.nextLong())));
    }
    return random.nextBoolean()
        ? membership
            .withWitnesses(learners)
            .withPriorities(priorities(voters))
            .withVersions(Versions.of(voters.size()).withMembers(priorities(voters)))
        : membership;
  }

  private SortedMap<NodeId, Integer> priorities(SortedSet<NodeId> voters) {
    SortedMap<NodeId, Integer> priorities = new TreeMap<>();
    voters.forEach(voter -> priorities.put(voter, random.nextInt(Membership.PRIORITY_MAX)));
    return priorities;
  }

  private SortedSet<NodeId> nodes(String prefix) {
    SortedSet<NodeId> nodes = new TreeSet<>();
    for (int i = random.nextInt(LIST_SIZE_MAX); i > 0; i--) {
      nodes.add(NodeId.of(prefix + i));
    }
    return nodes;
  }

  private List<Bytes> commands() {
    List<Bytes> commands = new ArrayList<>();
    for (int i = random.nextInt(LIST_SIZE_MAX); i >= 0; i--) {
      commands.add(bytes());
    }
    return commands;
  }

  private Bytes bytes() {
    byte[] bytes = new byte[random.nextInt(PAYLOAD_BYTES_MAX)];
    random.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }

  private EntryId entryId() {
    return new EntryId(number(), number());
  }

  private GroupId group() {
    return GroupId.of(random.nextInt(3) == 0 ? 0 : number());
  }

  /** Returns a non-negative number. All bit lengths are about equally likely. */
  private long number() {
    return random.nextLong() >>> (1 + random.nextInt(63));
  }

  private int count() {
    return 1 + random.nextInt(1000);
  }

  private RejectReason reason() {
    RejectReason[] reasons = RejectReason.values();
    return reasons[random.nextInt(reasons.length)];
  }
}
