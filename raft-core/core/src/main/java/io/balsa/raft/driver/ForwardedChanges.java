package io.balsa.raft.driver;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message;
import io.balsa.raft.message.Message.ProposeAccepted;
import io.balsa.raft.message.Message.ProposeRejected;
import io.balsa.raft.message.Message.ProposeRequest;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.proposal.ProposalIds;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes membership changes from followers to the leader. Used only on the event loop.
 *
 * <p>The messages are those for forwarded commands. {@link ProposalIds#isMembershipChange} tells the two kinds
 * apart. As with commands, a follower never repeats a request: if it receives no response, the outcome is unknown.
 */
final class ForwardedChanges {
  private static final Logger log = LoggerFactory.getLogger(ForwardedChanges.class);

  /** The number of requests that the leader remembers, in order to ignore duplicate messages. */
  private static final int REQUESTS_MAX = 1000;

  /** A change that another node has requested from this node in {@code term}. */
  private record Request(NodeId from, long term, long id) {}

  /** The latest requests, oldest first, with the ids under which this node has passed them to its core. */
  private final Map<Request, Long> requests =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Request, Long> eldest) {
          return size() > REQUESTS_MAX;
        }
      };

  static ProposeRequest request(long term, long id, MembershipChange change) {
    return new ProposeRequest(term, id, List.of(change.encode()));
  }

  /** Returns the change that a message requests. Empty for all other messages and for duplicates. */
  Optional<MembershipChange> accept(NodeId from, ProposeRequest request, long localId) {
    Request key = new Request(from, request.term(), request.firstProposalId());
    if (requests.putIfAbsent(key, localId) != null) {
      return Optional.empty();
    }
    try {
      return Optional.of(MembershipChange.decode(request.commands().get(0)));
    } catch (IllegalArgumentException | IndexOutOfBoundsException | Invariant.Violation e) {
      log.warn("ignoring an invalid membership change of {}", from, e);
      return Optional.empty();
    }
  }

  /** Returns the response to the node that requested the change. Empty if the change was requested on this node. */
  Optional<Response> responseTo(ProposalDecision decision) {
    for (Map.Entry<Request, Long> entry : requests.entrySet()) {
      if (entry.getValue() == decision.firstProposalId()) {
        return Optional.of(new Response(entry.getKey().from(), message(entry.getKey(), decision)));
      }
    }
    return Optional.empty();
  }

  record Response(NodeId to, Message message) {}

  private static Message message(Request request, ProposalDecision decision) {
    if (decision instanceof ProposalDecision.Accepted accepted) {
      return new ProposeAccepted(request.term(), request.id(), accepted.first(), 1);
    }
    // The leader always knows whether it has accepted a change.
    ProposalDecision.Rejected rejected = (ProposalDecision.Rejected) decision;
    return new ProposeRejected(request.term(), request.id(), 1, rejected.reason());
  }

  /** Returns the leader's decision on a change that this node has forwarded. Empty for all other messages. */
  static Optional<ProposalDecision> decisionIn(Message message, NodeId leader) {
    if (message instanceof ProposeAccepted accepted
        && ProposalIds.isMembershipChange(accepted.firstProposalId())) {
      return Optional.of(
          new ProposalDecision.Accepted(accepted.firstProposalId(), 1, accepted.first()));
    } else if (message instanceof ProposeRejected rejected
        && ProposalIds.isMembershipChange(rejected.firstProposalId())) {
      return Optional.of(
          new ProposalDecision.Rejected(
              rejected.firstProposalId(), 1, rejected.reason(), Optional.of(leader)));
    }
    return Optional.empty();
  }
}
