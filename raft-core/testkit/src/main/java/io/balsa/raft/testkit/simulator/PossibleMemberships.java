package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.testkit.invariant.LogImage;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** The memberships that are in force or can still come into force. Faults and liveness checks must allow for all of them. */
final class PossibleMemberships {

  /** A requested change that no core has seen. No leader after {@code lastTerm} accepts it. */
  private record Request(MembershipChange change, long lastTerm) {}

  private final Simulation<?> simulation;
  private final List<Request> requests = new ArrayList<>();

  /** The memberships in appends. They may be committed even if the leader has lost its own copy. */
  private final SortedMap<EntryId, Membership> sent = new TreeMap<>();

  PossibleMemberships(Simulation<?> simulation) {
    this.simulation = simulation;
  }

  void onRequested(MembershipChange change) {
    requests.add(new Request(change, Long.MAX_VALUE));
  }

  /** Called when a core receives the change. */
  void onDecided(MembershipChange change) {
    requests.remove(new Request(change, Long.MAX_VALUE));
  }

  /** Called when the call has ended at a node in this term. The node may have forwarded the change. */
  void onAbandoned(MembershipChange change, long term) {
    if (requests.remove(new Request(change, Long.MAX_VALUE))) {
      requests.add(new Request(change, term));
    }
  }

  void onSent(Message.AppendRequest append) {
    for (Entry entry : append.entries()) {
      if (entry.kind() == Entry.Kind.MEMBERSHIP) {
        sent.computeIfAbsent(entry.id(), id -> Membership.decode(entry.payload()));
      }
    }
  }

  /** Returns the newest committed membership, and all later ones in logs, messages and requests. */
  List<Membership> all() {
    MembershipEntry committed = simulation.membership();
    List<Membership> all = new ArrayList<>(List.of(committed.membership()));
    for (SimNode<?> node : simulation.nodes()) {
      for (LogImage log : List.of(node.cache(), node.durableLog())) {
        MembershipEntry newest = log.membershipAt(log.lastIndex());
        while (newest.id().index() > committed.id().index()) {
          all.add(newest.membership());
          newest = log.membershipAt(newest.id().index() - 1);
        }
      }
    }
    sent.keySet().removeIf(id -> id.index() <= committed.id().index());
    all.addAll(sent.values());
    requests.removeIf(
        request -> request.lastTerm() < simulation.invariants().committed().last().term());
    for (Request request : requests) {
      MembershipChange change = request.change();
      all.add(
          new Membership(change.voters(), new TreeSet<>(), change.learners(), change.promotable()));
    }
    return all;
  }
}
