package io.balsa.raft.transport.netty.wire;

import com.google.protobuf.ByteString;
import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.transport.netty.wire.proto.WireAbridgedAppend;
import io.balsa.raft.transport.netty.wire.proto.WireAppendAccepted;
import io.balsa.raft.transport.netty.wire.proto.WireAppendRejected;
import io.balsa.raft.transport.netty.wire.proto.WireAppendRequest;
import io.balsa.raft.transport.netty.wire.proto.WireEntry;
import io.balsa.raft.transport.netty.wire.proto.WireEntryId;
import io.balsa.raft.transport.netty.wire.proto.WireGroupMessage;
import io.balsa.raft.transport.netty.wire.proto.WireHeartbeatRequest;
import io.balsa.raft.transport.netty.wire.proto.WireHeartbeatResponse;
import io.balsa.raft.transport.netty.wire.proto.WireHostHeartbeat;
import io.balsa.raft.transport.netty.wire.proto.WireInstallSnapshotRequest;
import io.balsa.raft.transport.netty.wire.proto.WireInstallSnapshotResponse;
import io.balsa.raft.transport.netty.wire.proto.WireOutvoted;
import io.balsa.raft.transport.netty.wire.proto.WirePong;
import io.balsa.raft.transport.netty.wire.proto.WirePreVoteRequest;
import io.balsa.raft.transport.netty.wire.proto.WirePreVoteResponse;
import io.balsa.raft.transport.netty.wire.proto.WireProposeAccepted;
import io.balsa.raft.transport.netty.wire.proto.WireProposeRejected;
import io.balsa.raft.transport.netty.wire.proto.WireProposeRequest;
import io.balsa.raft.transport.netty.wire.proto.WireReadIndexRequest;
import io.balsa.raft.transport.netty.wire.proto.WireReadIndexResponse;
import io.balsa.raft.transport.netty.wire.proto.WireRejectReason;
import io.balsa.raft.transport.netty.wire.proto.WireRoundTrip;
import io.balsa.raft.transport.netty.wire.proto.WireSnapshotMeta;
import io.balsa.raft.transport.netty.wire.proto.WireTimeoutNow;
import io.balsa.raft.transport.netty.wire.proto.WireVoteRequest;
import io.balsa.raft.transport.netty.wire.proto.WireVoteResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decodes a message and validates everything that the protocol core assumes about it. Throws only
 * {@link WireFormatException}. Stateless and thread-safe.
 */
final class MessageDecoder {
  private static final int LINEAGE_BYTES_MAX = 2 << 10;

  private MessageDecoder() {}

  static GroupId group(long group) throws WireFormatException {
    return GroupId.of(atLeast0(group, "group"));
  }

  static Message decode(WireGroupMessage wire) throws WireFormatException {
    return switch (wire.getBodyCase()) {
      case PRE_VOTE_REQUEST -> preVoteRequest(wire.getPreVoteRequest());
      case PRE_VOTE_RESPONSE -> preVoteResponse(wire.getPreVoteResponse());
      case VOTE_REQUEST -> voteRequest(wire.getVoteRequest());
      case VOTE_RESPONSE -> voteResponse(wire.getVoteResponse());
      case APPEND_REQUEST -> appendRequest(wire.getAppendRequest());
      case ABRIDGED_APPEND -> abridgedAppend(wire.getAbridgedAppend());
      case APPEND_ACCEPTED -> appendAccepted(wire.getAppendAccepted());
      case APPEND_REJECTED -> appendRejected(wire.getAppendRejected());
      case HEARTBEAT_REQUEST -> heartbeatRequest(wire.getHeartbeatRequest());
      case HEARTBEAT_RESPONSE -> heartbeatResponse(wire.getHeartbeatResponse());
      case CONTRADICTION -> new Message.Contradiction(term(wire.getContradiction().getTerm()));
      case OUTVOTED -> outvoted(wire.getOutvoted());
      case TIMEOUT_NOW -> timeoutNow(wire.getTimeoutNow());
      case PROPOSE_REQUEST -> proposeRequest(wire.getProposeRequest());
      case PROPOSE_ACCEPTED -> proposeAccepted(wire.getProposeAccepted());
      case PROPOSE_REJECTED -> proposeRejected(wire.getProposeRejected());
      case READ_INDEX_REQUEST -> readIndexRequest(wire.getReadIndexRequest());
      case READ_INDEX_RESPONSE -> readIndexResponse(wire.getReadIndexResponse());
      case INSTALL_SNAPSHOT_REQUEST -> installSnapshotRequest(wire.getInstallSnapshotRequest());
      case INSTALL_SNAPSHOT_RESPONSE -> installSnapshotResponse(wire.getInstallSnapshotResponse());
      case HOST_HEARTBEAT -> hostHeartbeat(wire.getHostHeartbeat());
      case PING -> new Message.Ping(wire.getPing());
      case PONG -> pong(wire.getPong());
      case INTRODUCTION -> new Message.Introduction(PayloadBytes.fromWire(wire.getIntroduction()));
      case BODY_NOT_SET -> throw new WireFormatException("a message has an unknown type");
    };
  }

  private static Message preVoteRequest(WirePreVoteRequest w) throws WireFormatException {
    return new Message.PreVoteRequest(term(w.getTerm()), id(w.hasLast(), w.getLast(), "last"));
  }

  private static Message preVoteResponse(WirePreVoteResponse w) throws WireFormatException {
    return new Message.PreVoteResponse(
        term(w.getTerm()),
        atLeast0(w.getProposedTerm(), "proposed term"),
        w.getGranted(),
        w.hasExcludedBy()
            ? Optional.of(id(true, w.getExcludedBy(), "excluded by"))
            : Optional.empty(),
        lineage(w.getLineage()));
  }

  private static Message voteRequest(WireVoteRequest w) throws WireFormatException {
    return new Message.VoteRequest(
        term(w.getTerm()), id(w.hasLast(), w.getLast(), "last"), w.getLeadershipTransfer());
  }

  private static Message voteResponse(WireVoteResponse w) throws WireFormatException {
    return new Message.VoteResponse(term(w.getTerm()), w.getGranted());
  }

  private static Message abridgedAppend(WireAbridgedAppend w) throws WireFormatException {
    Message.AppendRequest append = appendRequest(w.getAppend());
    List<Message.AbridgedAppend.Reference> references = new ArrayList<>(w.getReferencesCount());
    for (WireAbridgedAppend.Reference reference : w.getReferencesList()) {
      int position = reference.getPosition();
      if (position < 0
          || position >= append.entries().size()
          || append.entries().get(position).kind() != Entry.Kind.COMMAND) {
        throw new WireFormatException("an abridged append has no command at position " + position);
      }
      references.add(
          new Message.AbridgedAppend.Reference(
              position, reference.getProposalId(), reference.getChecksum()));
    }
    return new Message.AbridgedAppend(append, references);
  }

  private static Message.AppendRequest appendRequest(WireAppendRequest w)
      throws WireFormatException {
    long term = term(w.getTerm());
    EntryId prev = id(w.hasPrev(), w.getPrev(), "prev");
    List<Entry> entries = new ArrayList<>(w.getEntriesCount());
    for (WireEntry entry : w.getEntriesList()) {
      entries.add(entry(entry));
    }
    checkOrder(term, prev, entries);
    return new Message.AppendRequest(
        term, prev, w.getPrevNonce(), entries, atLeast0(w.getLeaderCommit(), "leader commit"));
  }

  /** Checks that indexes are consecutive and terms don't decrease (paper §5.3). */
  private static void checkOrder(long term, EntryId prev, List<Entry> entries)
      throws WireFormatException {
    EntryId last = prev;
    for (Entry entry : entries) {
      if (entry.index() - 1 != last.index() || entry.term() < last.term()) {
        throw new WireFormatException("the entry " + entry.id() + " can't follow " + last);
      }
      last = entry.id();
    }
    if (last.term() > term) {
      throw new WireFormatException(
          "an append request of term " + term + " contains an id of a later term: " + last);
    }
  }

  private static Message appendAccepted(WireAppendAccepted w) throws WireFormatException {
    return new Message.AppendAccepted(
        term(w.getTerm()), atLeast0(w.getMatchIndex(), "match index"));
  }

  private static Message appendRejected(WireAppendRejected w) throws WireFormatException {
    return new Message.AppendRejected(
        term(w.getTerm()),
        atLeast0(w.getPrevIndex(), "prev index"),
        id(w.hasHint(), w.getHint(), "hint"),
        atLeast0(w.getIncomingSnapshotIndex(), "incoming snapshot index"));
  }

  private static Message outvoted(WireOutvoted w) throws WireFormatException {
    try {
      return new Message.Outvoted(
          term(w.getTerm()),
          w.getDirectory(),
          w.getSupportersList().stream().map(NodeId::of).toList());
    } catch (IllegalArgumentException e) {
      throw new WireFormatException("a supporter has an invalid id");
    }
  }

  private static Message heartbeatRequest(WireHeartbeatRequest w) throws WireFormatException {
    return new Message.HeartbeatRequest(
        term(w.getTerm()),
        new EntryId(
            atLeast0(w.getLeaderCommitTerm(), "leader commit's term"),
            atLeast0(w.getLeaderCommit(), "leader commit")),
        w.getReadSequence(),
        w.hasLearnerSince()
            ? Optional.of(id(true, w.getLearnerSince(), "learner since"))
            : Optional.empty(),
        w.getQuiesce(),
        w.getRetainLog(),
        w.getDirectory(),
        w.getNonce());
  }

  private static Message heartbeatResponse(WireHeartbeatResponse w) throws WireFormatException {
    return new Message.HeartbeatResponse(
        term(w.getTerm()),
        w.getReadSequence(),
        w.getQuiescent(),
        w.getLagging(),
        w.getVersion(),
        w.getWriteNanos());
  }

  private static Message timeoutNow(WireTimeoutNow w) throws WireFormatException {
    return new Message.TimeoutNow(
        term(w.getTerm()), atLeast0(w.getLastIndex(), "last index"), w.getPins());
  }

  private static Message proposeRequest(WireProposeRequest w) throws WireFormatException {
    List<Bytes> commands = new ArrayList<>(w.getCommandsCount());
    for (ByteString command : w.getCommandsList()) {
      commands.add(PayloadBytes.fromWire(command));
    }
    return new Message.ProposeRequest(term(w.getTerm()), w.getFirstProposalId(), commands);
  }

  private static Message proposeAccepted(WireProposeAccepted w) throws WireFormatException {
    return new Message.ProposeAccepted(
        term(w.getTerm()),
        w.getFirstProposalId(),
        id(w.hasFirst(), w.getFirst(), "first"),
        count(w.getCount()));
  }

  private static Message proposeRejected(WireProposeRejected w) throws WireFormatException {
    return new Message.ProposeRejected(
        term(w.getTerm()), w.getFirstProposalId(), count(w.getCount()), reason(w.getReason()));
  }

  private static Message readIndexRequest(WireReadIndexRequest w) throws WireFormatException {
    return new Message.ReadIndexRequest(term(w.getTerm()), w.getReadId());
  }

  private static Message readIndexResponse(WireReadIndexResponse w) throws WireFormatException {
    return new Message.ReadIndexResponse(
        term(w.getTerm()), w.getReadId(), atLeast0(w.getReadIndex(), "read index"));
  }

  private static Message installSnapshotRequest(WireInstallSnapshotRequest w)
      throws WireFormatException {
    if (!w.hasMeta()) {
      throw missing("meta");
    }
    return new Message.InstallSnapshotRequest(
        term(w.getTerm()),
        meta(w.getMeta()),
        w.getTransferId(),
        atLeast0(w.getOffset(), "offset"),
        PayloadBytes.fromWire(w.getChunk()),
        w.getLast(),
        (int) atLeast0(w.getReusedBytes(), "reused_bytes"),
        atLeast0(w.getTotalBytes(), "total_bytes"));
  }

  private static Message installSnapshotResponse(WireInstallSnapshotResponse w)
      throws WireFormatException {
    return new Message.InstallSnapshotResponse(
        term(w.getTerm()),
        w.getTransferId(),
        nextOffset(w.getNextOffset()),
        PayloadBytes.fromWire(w.getFingerprints()),
        w.getWindowBytes());
  }

  private static Message pong(WirePong w) throws WireFormatException {
    if (w.getRoundTripsCount() > Message.Pong.PEERS_MAX) {
      throw new WireFormatException("a pong has " + w.getRoundTripsCount() + " round trips");
    }
    SortedMap<NodeId, Long> roundTrips = new TreeMap<>();
    try {
      for (WireRoundTrip each : w.getRoundTripsList()) {
        roundTrips.put(NodeId.of(each.getPeer()), atLeast0(each.getNanos(), "round trip"));
      }
    } catch (IllegalArgumentException e) {
      throw new WireFormatException("a pong has an invalid node id", e);
    }
    return new Message.Pong(w.getId(), w.getStartId(), w.getBusy(), roundTrips);
  }

  private static Message hostHeartbeat(WireHostHeartbeat w) {
    return new Message.HostHeartbeat(w.getStartId(), w.getExpectsHeartbeats());
  }

  private static Entry entry(WireEntry w) throws WireFormatException {
    EntryId id = new EntryId(term(w.getTerm()), atLeast0(w.getIndex(), "index"));
    Entry.Kind kind = kind(w.getKind());
    Bytes payload = PayloadBytes.fromWire(w.getPayload());
    boolean isNonce = kind == Entry.Kind.NOOP && payload.size() == Long.BYTES;
    if (kind == Entry.Kind.MEMBERSHIP) {
      membership(payload); // validates the payload: an invalid entry in the log would stop the node
    } else if (kind != Entry.Kind.COMMAND && !payload.isEmpty() && !isNonce) {
      throw new WireFormatException("the entry " + id + " of kind " + kind + " has a payload");
    }
    return new Entry(id, kind, payload, atLeast0(w.getTimeMillis(), "time"));
  }

  private static Entry.Kind kind(int code) throws WireFormatException {
    try {
      return Entry.Kind.ofCode(code);
    } catch (IllegalArgumentException e) {
      throw new WireFormatException(String.valueOf(e.getMessage()), e);
    }
  }

  private static SnapshotMeta meta(WireSnapshotMeta wire) throws WireFormatException {
    EntryId last = id(wire.hasLast(), wire.getLast(), "last");
    EntryId changed = id(wire.hasMembershipId(), wire.getMembershipId(), "membership id");
    Membership membership = membership(PayloadBytes.fromWire(wire.getMembership()));
    if (changed.index() > last.index()) {
      throw new WireFormatException(
          "a snapshot that ends at "
              + last
              + " can't contain the later membership entry "
              + changed);
    }
    return new SnapshotMeta(
        last,
        new MembershipEntry(changed, membership),
        atLeast0(wire.getTimeMillis(), "time"),
        lineage(wire.getLineage()));
  }

  private static Bytes lineage(ByteString wire) throws WireFormatException {
    if (wire.size() > LINEAGE_BYTES_MAX) {
      throw new WireFormatException("a lineage has " + wire.size() + " bytes");
    }
    return Bytes.wrap(wire.toByteArray()); // A copy, because it outlives a snapshot's large chunk.
  }

  private static Membership membership(Bytes encoded) throws WireFormatException {
    try {
      return Membership.decode(encoded);
    } catch (IllegalArgumentException | Invariant.Violation e) {
      throw new WireFormatException("invalid membership: " + e.getMessage(), e);
    }
  }

  private static RejectReason reason(WireRejectReason wire) throws WireFormatException {
    if (wire == WireRejectReason.WIRE_REJECT_REASON_UNSPECIFIED
        || wire == WireRejectReason.UNRECOGNIZED) {
      throw new WireFormatException("a rejection has an unknown reason");
    }
    return RejectReason.valueOf(wire.name().substring(MessageEncoder.REASON_PREFIX.length()));
  }

  private static EntryId id(boolean present, WireEntryId wire, String name)
      throws WireFormatException {
    if (!present) {
      throw missing(name);
    }
    return new EntryId(term(wire.getTerm()), atLeast0(wire.getIndex(), "index"));
  }

  private static long term(long term) throws WireFormatException {
    return atLeast0(term, "term");
  }

  private static long nextOffset(long offset) throws WireFormatException {
    return offset == Message.InstallSnapshotResponse.ABANDONED
        ? offset
        : atLeast0(offset, "next offset");
  }

  private static int count(int count) throws WireFormatException {
    return (int) atLeast0(count, "count");
  }

  private static long atLeast0(long value, String name) throws WireFormatException {
    if (value < 0) {
      throw new WireFormatException(name + " is negative: " + value);
    }
    return value;
  }

  private static WireFormatException missing(String name) {
    return new WireFormatException("a message has no " + name);
  }
}
