package io.balsa.raft.transport.netty.wire;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.transport.netty.wire.proto.WireAbridgedAppend;
import io.balsa.raft.transport.netty.wire.proto.WireAppendAccepted;
import io.balsa.raft.transport.netty.wire.proto.WireAppendRejected;
import io.balsa.raft.transport.netty.wire.proto.WireAppendRequest;
import io.balsa.raft.transport.netty.wire.proto.WireContradiction;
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

/** Encodes a message as protobuf. Stateless and thread-safe. */
final class MessageEncoder {
  static final String REASON_PREFIX = "WIRE_REJECT_REASON_";

  private MessageEncoder() {}

  /** Sets the message as the body of {@code wire}, and returns {@code wire}. */
  static WireGroupMessage.Builder encode(Message message, WireGroupMessage.Builder wire) {
    return switch (message) {
      case Message.PreVoteRequest m ->
          wire.setPreVoteRequest(
              WirePreVoteRequest.newBuilder().setTerm(m.term()).setLast(id(m.last())));
      case Message.PreVoteResponse m -> wire.setPreVoteResponse(preVoteResponse(m));
      case Message.VoteRequest m ->
          wire.setVoteRequest(
              WireVoteRequest.newBuilder()
                  .setTerm(m.term())
                  .setLast(id(m.last()))
                  .setLeadershipTransfer(m.leadershipTransfer()));
      case Message.VoteResponse m ->
          wire.setVoteResponse(
              WireVoteResponse.newBuilder().setTerm(m.term()).setGranted(m.granted()));
      case Message.AppendRequest m -> wire.setAppendRequest(append(m));
      case Message.AbridgedAppend m -> wire.setAbridgedAppend(abridged(m));
      case Message.AppendAccepted m ->
          wire.setAppendAccepted(
              WireAppendAccepted.newBuilder().setTerm(m.term()).setMatchIndex(m.matchIndex()));
      case Message.AppendRejected m -> wire.setAppendRejected(appendRejected(m));
      case Message.HeartbeatRequest m -> wire.setHeartbeatRequest(heartbeat(m));
      case Message.HeartbeatResponse m -> wire.setHeartbeatResponse(heartbeatResponse(m));
      case Message.Contradiction m ->
          wire.setContradiction(WireContradiction.newBuilder().setTerm(m.term()));
      case Message.Outvoted m -> wire.setOutvoted(outvoted(m));
      case Message.TimeoutNow m ->
          wire.setTimeoutNow(
              WireTimeoutNow.newBuilder()
                  .setTerm(m.term())
                  .setLastIndex(m.lastIndex())
                  .setPins(m.pins()));
      case Message.ProposeRequest m -> wire.setProposeRequest(proposal(m));
      case Message.ProposeAccepted m -> wire.setProposeAccepted(accepted(m));
      case Message.ProposeRejected m -> wire.setProposeRejected(rejected(m));
      case Message.ReadIndexRequest m ->
          wire.setReadIndexRequest(
              WireReadIndexRequest.newBuilder().setTerm(m.term()).setReadId(m.readId()));
      case Message.ReadIndexResponse m ->
          wire.setReadIndexResponse(
              WireReadIndexResponse.newBuilder()
                  .setTerm(m.term())
                  .setReadId(m.readId())
                  .setReadIndex(m.readIndex()));
      case Message.InstallSnapshotRequest m -> wire.setInstallSnapshotRequest(chunk(m));
      case Message.InstallSnapshotResponse m -> wire.setInstallSnapshotResponse(chunkResponse(m));
      case Message.Introduction m -> wire.setIntroduction(PayloadBytes.toWire(m.state()));
      case Message.Ping m -> wire.setPing(m.id());
      case Message.Pong m -> wire.setPong(pong(m));
      case Message.HostHeartbeat m ->
          wire.setHostHeartbeat(
              WireHostHeartbeat.newBuilder()
                  .setStartId(m.startId())
                  .setExpectsHeartbeats(m.expectsHeartbeats()));
    };
  }

  private static WirePreVoteResponse.Builder preVoteResponse(Message.PreVoteResponse m) {
    WirePreVoteResponse.Builder response =
        WirePreVoteResponse.newBuilder()
            .setTerm(m.term())
            .setProposedTerm(m.proposedTerm())
            .setLineage(PayloadBytes.toWire(m.lineage()))
            .setGranted(m.granted());
    m.excludedBy().ifPresent(by -> response.setExcludedBy(id(by)));
    return response;
  }

  private static WirePong.Builder pong(Message.Pong m) {
    WirePong.Builder pong =
        WirePong.newBuilder().setId(m.id()).setStartId(m.startId()).setBusy(m.busy());
    m.roundTripNanos()
        .forEach((peer, nanos) ->
            pong.addRoundTrips(WireRoundTrip.newBuilder().setPeer(peer.value()).setNanos(nanos)));
    return pong;
  }

  private static WireOutvoted.Builder outvoted(Message.Outvoted m) {
    return WireOutvoted.newBuilder()
        .setTerm(m.term())
        .setDirectory(m.directory())
        .addAllSupporters(m.supporters().stream().map(NodeId::value).toList());
  }

  private static WireHeartbeatRequest.Builder heartbeat(Message.HeartbeatRequest m) {
    WireHeartbeatRequest.Builder heartbeat =
        WireHeartbeatRequest.newBuilder()
            .setTerm(m.term())
            .setLeaderCommit(m.leaderCommit().index())
            .setLeaderCommitTerm(m.leaderCommit().term())
            .setReadSequence(m.readSequence())
            .setQuiesce(m.quiesce())
            .setRetainLog(m.retainLog())
            .setNonce(m.nonce())
            .setDirectory(m.directory());
    m.learnerSince().ifPresent(since -> heartbeat.setLearnerSince(id(since)));
    return heartbeat;
  }

  private static WireProposeRequest.Builder proposal(Message.ProposeRequest m) {
    WireProposeRequest.Builder propose =
        WireProposeRequest.newBuilder().setTerm(m.term()).setFirstProposalId(m.firstProposalId());
    for (Bytes command : m.commands()) {
      propose.addCommands(PayloadBytes.toWire(command));
    }
    return propose;
  }

  private static WireAbridgedAppend.Builder abridged(Message.AbridgedAppend m) {
    WireAbridgedAppend.Builder abridged =
        WireAbridgedAppend.newBuilder().setAppend(append(m.append()));
    for (Message.AbridgedAppend.Reference reference : m.references()) {
      abridged.addReferences(
          WireAbridgedAppend.Reference.newBuilder()
              .setPosition(reference.position())
              .setProposalId(reference.proposalId())
              .setChecksum(reference.checksum()));
    }
    return abridged;
  }

  private static WireAppendRequest.Builder append(Message.AppendRequest m) {
    WireAppendRequest.Builder append =
        WireAppendRequest.newBuilder()
            .setTerm(m.term())
            .setPrev(id(m.prev()))
            .setPrevNonce(m.prevNonce())
            .setLeaderCommit(m.leaderCommit());
    for (Entry entry : m.entries()) {
      append.addEntries(
          WireEntry.newBuilder()
              .setTerm(entry.term())
              .setIndex(entry.index())
              .setKind(entry.kind().code())
              .setPayload(PayloadBytes.toWire(entry.payload()))
              .setTimeMillis(entry.timeMillis()));
    }
    return append;
  }

  private static WireHeartbeatResponse.Builder heartbeatResponse(Message.HeartbeatResponse m) {
    return WireHeartbeatResponse.newBuilder()
        .setTerm(m.term())
        .setReadSequence(m.readSequence())
        .setQuiescent(m.quiescent())
        .setLagging(m.lagging())
        .setWriteNanos(m.writeNanos())
        .setVersion(m.version());
  }

  private static WireInstallSnapshotRequest.Builder chunk(Message.InstallSnapshotRequest m) {
    return WireInstallSnapshotRequest.newBuilder()
        .setTerm(m.term())
        .setMeta(meta(m.meta()))
        .setTransferId(m.transferId())
        .setOffset(m.offset())
        .setChunk(PayloadBytes.toWire(m.chunk()))
        .setLast(m.last())
        .setReusedBytes(m.reusedBytes())
        .setTotalBytes(m.totalBytes());
  }

  private static WireInstallSnapshotResponse.Builder chunkResponse(
      Message.InstallSnapshotResponse m) {
    return WireInstallSnapshotResponse.newBuilder()
        .setTerm(m.term())
        .setTransferId(m.transferId())
        .setNextOffset(m.nextOffset())
        .setWindowBytes(m.windowBytes())
        .setFingerprints(PayloadBytes.toWire(m.fingerprints()));
  }

  private static WireProposeAccepted.Builder accepted(Message.ProposeAccepted m) {
    return WireProposeAccepted.newBuilder()
        .setTerm(m.term())
        .setFirstProposalId(m.firstProposalId())
        .setFirst(id(m.first()))
        .setCount(m.count());
  }

  private static WireProposeRejected.Builder rejected(Message.ProposeRejected m) {
    return WireProposeRejected.newBuilder()
        .setTerm(m.term())
        .setFirstProposalId(m.firstProposalId())
        .setCount(m.count())
        .setReason(reason(m.reason()));
  }

  private static WireAppendRejected.Builder appendRejected(Message.AppendRejected m) {
    return WireAppendRejected.newBuilder()
        .setTerm(m.term())
        .setPrevIndex(m.prevIndex())
        .setHint(id(m.hint()))
        .setIncomingSnapshotIndex(m.incomingSnapshotIndex());
  }

  private static WireEntryId id(EntryId id) {
    return WireEntryId.newBuilder().setTerm(id.term()).setIndex(id.index()).build();
  }

  private static WireSnapshotMeta meta(SnapshotMeta meta) {
    return WireSnapshotMeta.newBuilder()
        .setLast(id(meta.last()))
        .setTimeMillis(meta.timeMillis())
        .setLineage(PayloadBytes.toWire(meta.lineage()))
        .setMembershipId(id(meta.membership().id()))
        .setMembership(PayloadBytes.toWire(meta.membership().membership().encode()))
        .build();
  }

  private static WireRejectReason reason(RejectReason reason) {
    return WireRejectReason.valueOf(REASON_PREFIX + reason.name());
  }
}
