package io.balsa.raft.message;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A message between two members of a group or, if it belongs to no group, between two hosts. The protocol
 * tolerates lost, delayed, duplicated and reordered messages.
 */
@Internal
public sealed interface Message {
  /** Returns the sender's current term, unless the message type documents otherwise. */
  long term();

  /** Estimates the size of the message in a queue or on the wire. The payload is counted exactly. */
  default long sizeBytes() {
    return MessageSize.of(this);
  }

  /**
   * Asks whether the sender could win an election in {@code term}, without changing any term or vote (thesis §9.6).
   *
   * @param term the sender's term plus one
   */
  record PreVoteRequest(long term, EntryId last) implements Message {}

  /**
   * The response to the {@link PreVoteRequest} for {@code proposedTerm}. This term identifies late responses. With a
   * proposed term of 0, the message isn't a response, and only tells the receiver that it was removed.
   *
   * @param excludedBy the id of the newest committed membership if it doesn't contain the receiver; otherwise empty
   * @param lineage the {@linkplain SnapshotMeta#lineage lineage} of the sender's committed entries, so that another history
   *     neither elects nor removes a node. May omit terms that the comparison doesn't need
   */
  record PreVoteResponse(
      long term, long proposedTerm, boolean granted, Optional<EntryId> excludedBy, Bytes lineage)
      implements Message {
    /** The {@code proposedTerm} of a message that answers no request. No candidate proposes this term. */
    private static final long UNREQUESTED = 0;

    public PreVoteResponse(long term, long proposedTerm, boolean granted) {
      this(term, proposedTerm, granted, Optional.empty(), Bytes.EMPTY);
    }

    /** Tells a node that isn't a member, without a request, that the committed membership {@code by} excludes it. */
    public static PreVoteResponse excluded(long term, EntryId by, Bytes lineage) {
      return new PreVoteResponse(term, UNREQUESTED, false, Optional.of(by), lineage);
    }
  }

  /**
   * The RequestVote RPC (Figure 2). The candidate sends the request once its term and its vote for itself are durable.
   *
   * @param leadershipTransfer whether the leader requested this election. If so, voters may grant their vote even
   *     though they have an active leader (thesis §4.2.3)
   */
  record VoteRequest(long term, EntryId last, boolean leadershipTransfer) implements Message {}

  record VoteResponse(long term, boolean granted) implements Message {}

  /**
   * The AppendEntries RPC (Figure 2). A request without entries only checks whether the follower's log contains
   * {@code prev}.
   *
   * @param prevNonce the random number that identifies the term of {@code prev} in the leader's history; 0 if unknown
   */
  record AppendRequest(
      long term, EntryId prev, long prevNonce, List<Entry> entries, long leaderCommit)
      implements Message {
    public AppendRequest {
      entries = List.copyOf(entries);
    }
  }

  /**
   * An append without the commands that its receiver has just forwarded, and therefore still has. The drivers of the two nodes handle
   * it; the protocol core receives the complete append, or nothing.
   *
   * @param append has empty payloads in place of those commands
   */
  record AbridgedAppend(AppendRequest append, List<Reference> references) implements Message {
    /**
     * A placeholder for a command that was omitted from the append.
     *
     * @param position the position of its entry in the append, from 0
     * @param proposalId its id in the receiver's {@link ProposeRequest}
     * @param checksum its CRC-32C
     */
    public record Reference(int position, long proposalId, int checksum) {}

    public AbridgedAppend {
      references = List.copyOf(references);
    }

    @Override
    public long term() {
      return append.term();
    }
  }

  /** Confirms that the follower's log is durable and identical to the leader's through {@code matchIndex}. */
  record AppendAccepted(long term, long matchIndex) implements Message {}

  /**
   * Reports that the follower's log doesn't contain the entry {@code prev} of an {@link AppendRequest}.
   *
   * @param prevIndex the index of {@code prev}, so that the leader can recognize late responses
   * @param hint the last entry of the follower's log whose index and term don't exceed those of {@code prev}
   * @param incomingSnapshotIndex the last index of the snapshot that the follower is receiving from any node; 0 if none
   */
  record AppendRejected(long term, long prevIndex, EntryId hint, long incomingSnapshotIndex)
      implements Message {}

  /**
   * Confirms that the leader is active.
   *
   * @param leaderCommit a committed entry that the receiver has acknowledged
   * @param readSequence the sequence number of the newest ReadIndex round, which the response repeats
   * @param learnerSince the entry id of the newest membership if the receiver is a non-voting learner; otherwise empty.
   *     A learner that has lost its disk can rejoin safely, because no quorum counts its acknowledgements
   * @param quiesce whether the group is idle. The receiver may then become quiescent if {@code leaderCommit} is the
   *     last entry of its log
   * @param retainLog whether the receiver must not compact its log, because another member is recovering from a
   *     snapshot. If the receiver becomes the leader, it must send that member the entries after the snapshot
   * @param directory the directory with which the receiver votes; 0 if the membership records none
   * @param nonce the random number that identifies the leader's term; 0 if unknown
   */
  record HeartbeatRequest(
      long term,
      EntryId leaderCommit,
      long readSequence,
      Optional<EntryId> learnerSince,
      boolean quiesce,
      boolean retainLog,
      long directory,
      long nonce)
      implements Message {}

  /**
   * The response to a {@link HeartbeatRequest}.
   *
   * @param quiescent whether the follower expects no further heartbeats
   * @param lagging whether the follower would delay requests as the leader: it is restoring a snapshot, is far behind in
   *     applying entries, or is or just was {@linkplain io.balsa.raft.model.Role.Stall stalled}
   * @param version the version of the follower's state machine, or {@link #NO_VERSION}
   * @param writeNanos the duration of the slowest recent write of the follower's log, including one in flight; 0 if unknown
   */
  record HeartbeatResponse(
      long term,
      long readSequence,
      boolean quiescent,
      boolean lagging,
      int version,
      long writeNanos)
      implements Message {
    public static final int NO_VERSION = -1;

    public HeartbeatResponse(long term, long readSequence, boolean quiescent) {
      this(term, readSequence, quiescent, false, NO_VERSION, 0);
    }
  }

  /**
   * Tells a node that its log contradicts the sender's committed entries. A disk was rolled back. The receiver is the leader of
   * {@code term}, or has responded in this term to the sender's pre-vote.
   */
  record Contradiction(long term) implements Message {}

  /**
   * Tells a member whose log contradicts the leader's that a quorum continues with the leader's log, and lists the members of
   * this quorum.
   *
   * @param directory the receiver's directory that holds the other history, or {@link #WHOLE_QUORUM}
   * @param supporters the leader, and the voters in contact that store entries of its term
   */
  record Outvoted(long term, long directory, List<NodeId> supporters) implements Message {
    /**
     * A value of {@code directory} that tells all members with the receiver's history to stop electing leaders; a leader forwards
     * the message to them. {@code supporters} then lists the voters of the history that prevails.
     */
    public static final long WHOLE_QUORUM = 0;

    public Outvoted {
      supporters = List.copyOf(supporters);
    }
  }

  /**
   * Asks the receiver to start an election immediately (thesis §3.10).
   *
   * @param lastIndex the end of the leader's log. A later entry shows that the leader has given up the transfer
   * @param pins whether the application has chosen the receiver, which then leads regardless of priorities and distances
   */
  record TimeoutNow(long term, long lastIndex, boolean pins) implements Message {
    public TimeoutNow(long term, long lastIndex) {
      this(term, lastIndex, false);
    }
  }

  /**
   * Proposals that a follower forwards to the leader of {@code term}. Their ids are consecutive. The follower never
   * retransmits them, and the leader accepts each id at most once per term, so a duplicate message has no effect.
   *
   * <p>A negative id means that the only command is an encoded {@link io.balsa.raft.model.MembershipChange}. The drivers
   * of the two nodes handle these requests and their responses.
   */
  record ProposeRequest(long term, long firstProposalId, List<Bytes> commands) implements Message {
    public ProposeRequest {
      commands = List.copyOf(commands);
    }
  }

  /** Reports that the leader has appended the commands as consecutive entries, starting with {@code first}. */
  record ProposeAccepted(long term, long firstProposalId, EntryId first, int count)
      implements Message {}

  /** Reports that the commands are in no log. The term is that of the request, not the sender's current term. */
  record ProposeRejected(long term, long firstProposalId, int count, RejectReason reason)
      implements Message {}

  /**
   * Asks the leader for a read index (thesis §6.4). The sender never reuses a {@code readId}, even after a restart. A
   * negative id means that the sender has a blank disk and asks to be admitted as a learner.
   */
  record ReadIndexRequest(long term, long readId) implements Message {
    /** Turns a random number into the negative read id with which a node with an empty disk asks to be admitted as a learner. */
    public static long idOfBlankNode(long random) {
      return random | Long.MIN_VALUE;
    }

    public boolean isFromBlankNode() {
      return readId < 0;
    }
  }

  record ReadIndexResponse(long term, long readId, long readIndex) implements Message {}

  /**
   * A chunk of a snapshot. The drivers of the two nodes handle the transfer; the protocol core never receives this
   * message.
   *
   * @param term the term in which the sender, as the leader, started the transfer. All entries that the snapshot covers
   *     were committed in this term or earlier. The sender may no longer be the leader
   * @param transferId increases with each transfer of a term. A sender that has lost its disk reuses the ids of earlier
   *     terms, so only both together identify a transfer
   * @param reusedBytes 0, or the size of a chunk that the receiver already has; {@code chunk} is then its fingerprint
   *     and its SHA-256 hash
   * @param totalBytes the size of the snapshot, or 0 if unknown; only used to report progress
   */
  record InstallSnapshotRequest(
      long term,
      SnapshotMeta meta,
      long transferId,
      long offset,
      Bytes chunk,
      boolean last,
      int reusedBytes,
      long totalBytes)
      implements Message {
    /** Returns the offset of the next chunk. */
    public long endOffset() {
      return offset + (reusedBytes == 0 ? chunk.size() : reusedBytes);
    }
  }

  /**
   * Reports the number of bytes received so far, or {@link #ABANDONED} if the receiver has abandoned the transfer.
   *
   * @param fingerprints the CRC-32C and the CRC-32 of each chunk that the receiver already has. Empty
   *     except in the acknowledgement of the first chunk
   * @param windowBytes the receiver has memory for the chunks that begin within so many bytes after {@code nextOffset}
   */
  record InstallSnapshotResponse(
      long term, long transferId, long nextOffset, Bytes fingerprints, long windowBytes)
      implements Message {
    /** The {@code nextOffset} of a receiver that has abandoned the transfer. */
    public static final long ABANDONED = -1;

    public boolean isAbandoned() {
      return nextOffset == ABANDONED;
    }
  }

  /**
   * Confirms that a host is alive. This message replaces the heartbeats of all quiescent groups that two hosts share.
   *
   * @param startId a random number that changes each time the host starts
   * @param expectsHeartbeats whether the sender has quiescent groups that depend on the receiver
   */
  record HostHeartbeat(long startId, boolean expectsHeartbeats) implements Message {
    /** Returns 0, because this message belongs to no group. */
    @Override
    public long term() {
      return 0;
    }
  }

  /** Measures the round trip to another host, which responds with a {@link Pong} at once. */
  record Ping(long id) implements Message {
    /** Returns 0, because this message belongs to no group. */
    @Override
    public long term() {
      return 0;
    }
  }

  /**
   * The response to the {@link Ping} with this id.
   *
   * @param startId a random number that changes each time the host starts
   * @param busy whether the sender's own traffic may have delayed the ping or this response
   * @param roundTripNanos the sender's round trips to its nearest peers, at most {@link #PEERS_MAX}
   */
  record Pong(long id, long startId, boolean busy, SortedMap<NodeId, Long> roundTripNanos)
      implements Message {
    public static final int PEERS_MAX = 64;

    public Pong {
      roundTripNanos = Collections.unmodifiableSortedMap(new TreeMap<>(roundTripNanos));
    }

    /** Returns 0, because this message belongs to no group. */
    @Override
    public long term() {
      return 0;
    }
  }

  /**
   * The identity of a host, and its part in the bootstrap of the cluster. A host that belongs to no cluster sends only this
   * message.
   *
   * @param state the same bytes that the sender has stored with {@code LogStore.writeIdentity}, including the cluster's secret
   */
  record Introduction(Bytes state) implements Message {
    /** Returns 0, because this message belongs to no group. */
    @Override
    public long term() {
      return 0;
    }
  }
}
