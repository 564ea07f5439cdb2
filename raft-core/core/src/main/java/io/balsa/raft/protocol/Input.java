package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.SnapshotMeta;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;

/** An event that the driver passes to the core, together with the current time. The core has no other inputs. */
public sealed interface Input {

  /** An input that a leader handles differently from the other roles. */
  sealed interface ByRole extends Input {}

  /** Reports that {@link RaftCore#nextDeadline} has passed. */
  record TimePassed() implements Input {}

  /** @param directory the id of the sender's data directory */
  record Received(NodeId from, long directory, Message message) implements Input {}

  /**
   * Proposes commands with consecutive ids, which are higher than those of earlier inputs (see {@code ProposalIds}).
   * Each command receives exactly one {@link ProposalDecision}. A follower forwards the commands to the leader.
   */
  record Propose(long firstProposalId, List<Bytes> commands) implements ByRole {
    public Propose {
      commands = List.copyOf(commands);
    }
  }

  /**
   * Changes the membership. Only the leader accepts membership changes. Each change receives exactly one
   * {@link ProposalDecision}. An accepted change is complete once this node has applied the first entry of the change,
   * and the latest applied membership isn't joint.
   */
  record ChangeMembership(long proposalId, MembershipChange change) implements ByRole {}

  /**
   * Requests a read index for a linearizable read. Each request receives exactly one {@link ReadDecision}.
   *
   * @param readId an id that is never reused, even after a restart
   * @param byLease whether a leader with a valid lease may grant the read without contacting other members (thesis
   *     §6.4.1)
   */
  record ReadBarrier(long readId, boolean byLease) implements ByRole {}

  /**
   * Transfers leadership to {@code target}, if this node is the leader; see {@code LeadershipTransfer}.
   *
   * @param pins whether the application has chosen the target, which then leads regardless of priorities and distances
   */
  record TransferLeadership(NodeId target, boolean pins) implements ByRole {
    public TransferLeadership(NodeId target) {
      this(target, false);
    }
  }

  /** Reports that all batches through {@code persistId} are durable. */
  record Persisted(long persistId) implements Input {}

  /** Reports that the state machine has applied all entries through {@code index}. */
  record Applied(long index) implements Input {}

  /**
   * Reports that a snapshot, or the state machine's own storage, durably contains the effects of all entries up to
   * {@code appliedThrough}. The log may be compacted up to {@code compactThrough}, which is at most
   * {@code appliedThrough}. If a recovering follower still needs these entries, the core compacts only up to
   * {@code requiredThrough}, which the limit of the log's size demands, and defers the rest.
   */
  record SnapshotTaken(long appliedThrough, long compactThrough, long requiredThrough)
      implements Input {
    public SnapshotTaken(long appliedThrough, long compactThrough) {
      this(appliedThrough, compactThrough, 0);
    }
  }

  /** Reports that this node is receiving a snapshot up to {@code throughIndex}; 0 if the transfer has ended. */
  record SnapshotIncoming(long throughIndex) implements Input {}

  /** Reports a durable snapshot from another node. All its entries were committed in the current term or earlier. */
  record SnapshotReceived(NodeId from, SnapshotMeta meta) implements Input {}

  /** Reports that the peer has stored the complete snapshot. */
  record SnapshotSent(NodeId peer, SnapshotMeta meta) implements ByRole {}

  /** Reports that the snapshot transfer to the peer has failed. The core decides when to retry. */
  record SnapshotFailed(NodeId peer) implements ByRole {}

  /** Reports that the peer's process has apparently ended. The report may be wrong. */
  record PeerUnreachable(NodeId peer) implements ByRole {}

  /**
   * Reports that the peer's host has been silent for an election timeout. The report may be wrong.
   * Only quiescent nodes need this report; see {@link RaftCore#monitoredPeers}.
   */
  record PeerSilent(NodeId peer) implements Input {}

  /** Ends the node's quiescence, because the host of a monitored peer has restarted, or because the node is about to close. */
  record Wake() implements Input {}

  /**
   * Reports the progress of the cluster's bootstrap. The driver passes it before any other input, and after each change.
   *
   * @param directory the id of this node's data directory
   * @param founders the directories of the cluster's founders; empty until this host belongs to a cluster
   * @param missing the hosts for which the bootstrap waits
   */
  record Identified(long directory, SortedMap<NodeId, Long> founders, SortedSet<NodeId> missing)
      implements Input {}
}
