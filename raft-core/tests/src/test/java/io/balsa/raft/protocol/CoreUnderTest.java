package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.AppendAccepted;
import io.balsa.raft.message.Message.AppendRequest;
import io.balsa.raft.message.Message.HeartbeatRequest;
import io.balsa.raft.message.Message.HeartbeatResponse;
import io.balsa.raft.message.Message.PreVoteResponse;
import io.balsa.raft.message.Message.VoteResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HardState;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.testkit.invariant.LogImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A Raft core with id a, driven directly: each input returns the resulting actions as printed by {@link ProtocolPrinter}. The
 * test decides when writes complete; entries are applied immediately. Used by one thread.
 */
final class CoreUnderTest {
  static final NodeId A = NodeId.of("a");
  static final NodeId B = NodeId.of("b");
  static final NodeId C = NodeId.of("c");

  static final long ELECTION = 1_000;
  static final long HEARTBEAT = 100;

  private final RaftCore core;
  private long now;
  private long lastPersistId;

  private CoreUnderTest(RaftCore core) {
    this.core = core;
  }

  /** A follower of the cluster a, b and c that knows no leader, with the given term and entry terms. */
  static CoreUnderTest follower(long term, long... entryTerms) {
    return follower(Membership.ofVoters(List.of(A, B, C)), term, entryTerms);
  }

  static CoreUnderTest follower(Membership membership, long term, long... entryTerms) {
    LogImage log = new LogImage(SnapshotMeta.initial(membership));
    log.writeHardState(new HardState(term, Optional.empty()));
    if (entryTerms.length > 0) {
      log.replaceFrom(entries(1, entryTerms));
    }
    return new CoreUnderTest(RaftCore.restore(config(), log.restored(1), 0, 1, 0));
  }

  /** The leader of the next term, elected with b's vote. Its no-op entry is durable only on a. */
  static CoreUnderTest leader(long term, long... entryTerms) {
    return leader(Membership.ofVoters(List.of(A, B, C)), term, entryTerms);
  }

  static CoreUnderTest leader(Membership membership, long term, long... entryTerms) {
    CoreUnderTest leader = follower(membership, term, entryTerms);
    leader.electionTimeout();
    leader.receive(B, new PreVoteResponse(term, term + 1, true));
    leader.completeWrites();
    leader.receive(B, new VoteResponse(term + 1, true));
    leader.completeWrites();
    return leader;
  }

  private static CoreConfig config() {
    RaftConfig settings =
        RaftConfig.builder()
            .electionTimeout(Duration.ofNanos(ELECTION))
            .heartbeatInterval(Duration.ofNanos(HEARTBEAT))
            .appendEntriesMax(64)
            .inflightAppendsMax(8)
            .inflightBytesMax(1 << 20)
            .uncommittedBytesMax(1 << 20)
            .commandBytesMax(1 << 16)
            .quiesceAfter(Duration.ZERO)
            .buildUnchecked();
    return new CoreConfig(A, GroupId.DEFAULT, settings, false, 0);
  }

  /** Returns entries of these terms, starting at an index. */
  static List<Entry> entries(long fromIndex, long... terms) {
    List<Entry> entries = new ArrayList<>();
    for (long term : terms) {
      EntryId id = new EntryId(term, fromIndex + entries.size());
      entries.add(Entry.command(id, Bytes.utf8("x")));
    }
    return entries;
  }

  static EntryId id(long index, long term) {
    return new EntryId(term, index);
  }

  /** Returns an append whose entries, of the given terms, follow {@code prev}. */
  static AppendRequest append(long term, EntryId prev, long commit, long... terms) {
    return new AppendRequest(term, prev, 0, entries(prev.index() + 1, terms), commit);
  }

  /** Returns a heartbeat to a voter from an older version, which does not send the term of the commit index. */
  static HeartbeatRequest heartbeat(long term, long commit, long sequence) {
    return heartbeat(term, id(commit, 0), Optional.empty(), sequence);
  }

  static HeartbeatRequest heartbeat(
      long term, EntryId commit, Optional<EntryId> learnerSince, long sequence) {
    return new HeartbeatRequest(term, commit, sequence, learnerSince, false, false, 0, 0);
  }

  static HeartbeatResponse heartbeatResponse(long term, long sequence) {
    return new HeartbeatResponse(term, sequence, false);
  }

  /** Handles an input and returns the resulting actions. */
  List<String> step(Input input) {
    core.step(now, input);
    Ready ready = core.takeReady(now);
    ready.persist().ifPresent(batch -> lastPersistId = batch.persistId());
    List<String> lines = new ArrayList<>(ProtocolPrinter.ready(ready));
    ready.install().ifPresent(meta -> lines.addAll(step(new Input.Applied(meta.index()))));
    ready.apply().ifPresent(range -> lines.addAll(step(new Input.Applied(range.throughIndex()))));
    return lines;
  }

  List<String> receive(NodeId from, Message message) {
    return step(new Input.Received(from, 0, message));
  }

  /** Makes the leader receive an acknowledgement of all entries through an index, in the current term. */
  List<String> acknowledge(NodeId from, long matchIndex) {
    return receive(from, new AppendAccepted(core.term(), matchIndex));
  }

  List<String> propose(String command) {
    return step(new Input.Propose(++proposals, List.of(Bytes.utf8(command))));
  }

  private long proposals;

  void fillLogBacklog() {
    core.setLogBacklogFull(true);
  }

  /** Reports all submitted writes as durable. */
  List<String> completeWrites() {
    return step(new Input.Persisted(lastPersistId));
  }

  /** Advances the clock and wakes the node once. */
  List<String> advance(long nanos) {
    now += nanos;
    return step(new Input.TimePassed());
  }

  /** Lets time pass as a running process does: the core is called at each deadline. */
  void run(long nanos) {
    long end = now + nanos;
    while (core.nextDeadline() - end <= 0) {
      var _ = advance(Math.max(0, core.nextDeadline() - now));
    }
    var _ = advance(end - now);
  }

  List<String> electionTimeout() {
    return advance(core.nextDeadline() - now);
  }

  boolean isBeyondComparison(SnapshotMeta snapshot) {
    return core.isBeyondComparison(snapshot);
  }

  long nextDeadline() {
    return core.nextDeadline();
  }

  long now() {
    return now;
  }

  Role role() {
    return core.role();
  }

  long term() {
    return core.term();
  }

  long commitIndex() {
    return core.commitIndex();
  }

  CoreStatus status() {
    return core.status();
  }
}
