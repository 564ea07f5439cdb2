package io.balsa.raft.testkit.simulator;

import io.balsa.raft.Outcome;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.ReadDecision;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The pending client requests of one incarnation of a node. Each request gets exactly one outcome. */
final class PendingRequests {
  /** The size of each incarnation's id range. Ids of different incarnations never overlap. */
  private static final long IDS_PER_INCARNATION = 1L << 40;

  /**
   * Proposal ids decrease from one incarnation to the next, so that the simulator detects code that relies on
   * increasing ids.
   */
  private static final long INCARNATIONS_MAX = 1L << 20;

  private static final int IDS_REUSED = 3;

  /** A client that waits for the entry with this id to be applied. */
  private record AwaitedEntry(EntryId id, Consumer<Outcome<Object>> client) {}

  private record AppliedEntry(EntryId id, Object result) {}

  private record Proposal(long id, Bytes command) {}

  /**
   * Receives the outcome of a pending read: the applied index at which the read is served, or a failure if its read
   * index couldn't be confirmed.
   */
  interface Reader {
    void onServed(long appliedIndex);

    void onFailed();
  }

  private final SimContext world;
  private final SimNode<?> node;
  private long lastProposalId;

  /** Membership changes have a separate id range, so that proposals in the same batch have consecutive ids. */
  private long lastChangeId;

  private long lastReadId;

  /** The term of the last entry that this incarnation has applied. */
  private long appliedTerm;

  private final List<Proposal> arrived = new ArrayList<>();
  private final TreeMap<Long, Consumer<Outcome<Object>>> undecided = new TreeMap<>();
  private final TreeMap<Long, List<AwaitedEntry>> accepted = new TreeMap<>();

  /** Used only for lookups, never iterated. */
  private final Map<Long, AppliedEntry> applied = new HashMap<>();

  private final TreeMap<Long, Reader> unconfirmed = new TreeMap<>();
  private final TreeMap<Long, List<Reader>> confirmed = new TreeMap<>();

  /** @param previous the requests of the node's previous incarnation */
  PendingRequests(
      SimContext world, SimNode<?> node, long incarnation, Optional<PendingRequests> previous) {
    this.world = world;
    this.node = node;
    lastProposalId = (INCARNATIONS_MAX - incarnation) * IDS_PER_INCARNATION;
    lastChangeId = lastProposalId + IDS_PER_INCARNATION / 2;
    lastReadId = incarnation * IDS_PER_INCARNATION;
    if (previous.isPresent() && world.has(PlantedBug.READ_IDS_REUSED)) {
      lastReadId = Math.max(0, previous.get().lastReadId - IDS_REUSED);
    }
  }

  // Proposals.

  void propose(Bytes command, Consumer<Outcome<Object>> client) {
    if (node.isWitness()) {
      client.accept(new Outcome.Rejected<>(RejectReason.NOT_A_MEMBER, Optional.empty()));
      return;
    }
    lastProposalId++;
    undecided.put(lastProposalId, client);
    arrived.add(new Proposal(lastProposalId, command));
    node.scheduleLoop();
  }

  /** Requests a membership change. The outcome arrives once the entry that starts the change has been applied. */
  void change(MembershipChange change, Consumer<Outcome<Object>> operator) {
    lastChangeId++;
    undecided.put(lastChangeId, operator);
    node.feed(new Input.ChangeMembership(lastChangeId, change));
  }

  /** Withdraws a request that never reached the core. */
  void withdraw(long proposalId) {
    Consumer<Outcome<Object>> client = undecided.remove(proposalId);
    if (client != null) {
      client.accept(new Outcome.Unknown<>());
    }
  }

  /**
   * Returns the proposals that have arrived since the last run of the event loop, either as one batch or as separate
   * inputs.
   */
  List<Input> takeProposals() {
    if (arrived.isEmpty()) {
      return List.of();
    }
    List<Input> inputs = new ArrayList<>();
    if (world.swarm().batchesProposals) {
      inputs.add(
          new Input.Propose(arrived.get(0).id(), arrived.stream().map(Proposal::command).toList()));
    } else {
      for (Proposal proposal : arrived) {
        inputs.add(new Input.Propose(proposal.id(), List.of(proposal.command())));
      }
    }
    arrived.clear();
    return inputs;
  }

  void onDecision(ProposalDecision decision) {
    for (int i = 0; i < decision.count(); i++) {
      Consumer<Outcome<Object>> client = undecided.remove(decision.firstProposalId() + i);
      if (client == null) {
        throw new PropertyViolation(
            "DecidedOnce", node.id() + " decides a request that isn't pending: " + decision);
      }
      if (decision instanceof ProposalDecision.Accepted all) {
        onAccepted(new EntryId(all.first().term(), all.first().index() + i), client);
      } else if (decision instanceof ProposalDecision.Rejected rejected) {
        client.accept(new Outcome.Rejected<>(rejected.reason(), rejected.leader()));
      } else if (world.has(PlantedBug.UNKNOWN_REPORTED_AS_REJECTED)) {
        client.accept(new Outcome.Rejected<>(RejectReason.LEADER_CHANGED, Optional.empty()));
      } else {
        client.accept(new Outcome.Unknown<>());
      }
    }
  }

  /** Counts a leader's response to a pending proposal if the response arrives after that leader's term has ended. */
  void countLateResponse(Input input, long term) {
    if (input instanceof Input.Received received && received.message().term() < term) {
      Message message = received.message();
      if (message instanceof Message.ProposeAccepted answer
          && undecided.containsKey(answer.firstProposalId())) {
        world.reached(Coverage.WRITE_ACCEPTED_LATE);
      } else if (message instanceof Message.ProposeRejected answer
          && undecided.containsKey(answer.firstProposalId())) {
        world.reached(Coverage.WRITE_REFUSED_LATE);
      }
    }
  }

  private void onAccepted(EntryId id, Consumer<Outcome<Object>> client) {
    AwaitedEntry waiter = new AwaitedEntry(id, client);
    AppliedEntry entry = applied.get(id.index());
    if (world.has(PlantedBug.ACKNOWLEDGES_WHEN_APPENDED)) {
      client.accept(new Outcome.Committed<>(id, ""));
    } else if (id.index() > node.applier().appliedIndex() && id.term() < appliedTerm) {
      supersede(waiter);
    } else if (id.index() > node.applier().appliedIndex()) {
      accepted.computeIfAbsent(id.index(), index -> new ArrayList<>()).add(waiter);
    } else if (entry != null) {
      complete(waiter, entry); // the entry was applied before the leader's response arrived
    } else {
      client.accept(new Outcome.Unknown<>());
    }
  }

  void onApplied(Entry entry, Object result) {
    AppliedEntry appliedEntry = new AppliedEntry(entry.id(), result);
    applied.put(entry.index(), appliedEntry);
    List<AwaitedEntry> waiters = accepted.remove(entry.index());
    if (waiters != null) {
      waiters.forEach(waiter -> complete(waiter, appliedEntry));
    }
    if (entry.id().term() > appliedTerm) {
      appliedTerm = entry.id().term();
      supersedeEarlierTerms();
    }
  }

  /** Terms never decrease along the log, so a proposal of an earlier term can't be committed after the applied entry. */
  private void supersedeEarlierTerms() {
    Predicate<AwaitedEntry> isEarlier = waiter -> waiter.id().term() < appliedTerm;
    List<AwaitedEntry> superseded =
        accepted.values().stream().flatMap(List::stream).filter(isEarlier).toList();
    accepted.values().forEach(waiters -> waiters.removeIf(isEarlier));
    accepted.values().removeIf(List::isEmpty);
    superseded.forEach(this::supersede);
  }

  private void supersede(AwaitedEntry waiter) {
    waiter.client().accept(new Outcome.Rejected<>(RejectReason.SUPERSEDED, Optional.empty()));
  }

  private void complete(AwaitedEntry waiter, AppliedEntry entry) {
    if (waiter.id().equals(entry.id())) {
      waiter.client().accept(new Outcome.Committed<>(entry.id(), entry.result()));
    } else if (world.has(PlantedBug.COMMITTED_BY_INDEX)) {
      waiter.client().accept(new Outcome.Committed<>(waiter.id(), entry.result()));
    } else {
      supersede(waiter);
    }
  }

  /**
   * Completes the requests for entries that a snapshot covers. The outcome of these requests is unknown, because this
   * node didn't apply the entries itself.
   */
  void onInstalled(long index) {
    var covered = accepted.headMap(index, true);
    List<AwaitedEntry> waiters = new ArrayList<>();
    covered.values().forEach(waiters::addAll);
    covered.clear();
    waiters.forEach(waiter -> waiter.client().accept(new Outcome.Unknown<>()));
  }

  // Reads.

  /** @param byLease whether the leader may use its lease */
  void read(Reader reader, boolean byLease) {
    if (node.isWitness()) {
      reader.onFailed();
      return;
    }
    if (world.has(PlantedBug.READS_WITHOUT_BARRIER) && node.isLeader()) {
      reader.onServed(node.applier().appliedIndex());
      return;
    }
    lastReadId++;
    unconfirmed.put(lastReadId, reader);
    node.feed(new Input.ReadBarrier(lastReadId, byLease));
  }

  void onDecision(ReadDecision decision) {
    Reader reader = unconfirmed.remove(decision.readId());
    if (reader == null) {
      throw new PropertyViolation(
          "DecidedOnce", node.id() + " decides a request that isn't pending: " + decision);
    }
    if (decision instanceof ReadDecision.Granted granted) {
      long readIndex = world.has(PlantedBug.READS_BEFORE_APPLIED) ? 0 : granted.readIndex();
      confirmed.computeIfAbsent(readIndex, index -> new ArrayList<>()).add(reader);
      serveReads();
    } else {
      reader.onFailed();
    }
  }

  void serveReads() {
    long appliedIndex = node.applier().appliedIndex();
    while (!confirmed.isEmpty() && confirmed.firstKey() <= appliedIndex) {
      confirmed.pollFirstEntry().getValue().forEach(reader -> reader.onServed(appliedIndex));
    }
  }

  /** Ends all requests after a crash, as if the clients had lost their connections. */
  void abandon() {
    List<Consumer<Outcome<Object>>> proposals = new ArrayList<>(undecided.values());
    accepted.values().forEach(all -> all.forEach(waiter -> proposals.add(waiter.client())));
    List<Reader> readers = new ArrayList<>(unconfirmed.values());
    confirmed.values().forEach(readers::addAll);
    undecided.clear();
    accepted.clear();
    unconfirmed.clear();
    confirmed.clear();
    proposals.forEach(client -> client.accept(new Outcome.Unknown<>()));
    readers.forEach(Reader::onFailed);
  }

  /**
   * Returns a description of the pending requests, or empty if there are none. Ignores proposals that a deposed leader
   * accepted at an index beyond the current end of the log. The outcome of such a proposal remains unknown if the
   * node has been removed, or has received the later term only in a snapshot.
   */
  Optional<String> describePending() {
    boolean allApplied = accepted.headMap(node.applier().appliedIndex(), true).isEmpty();
    if (undecided.isEmpty() && allApplied && unconfirmed.isEmpty() && confirmed.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        node.id()
            + " has pending requests: undecided "
            + undecided.keySet()
            + ", accepted at "
            + accepted.keySet()
            + ", unconfirmed reads "
            + unconfirmed.keySet()
            + ", reads waiting for "
            + confirmed.keySet());
  }
}
