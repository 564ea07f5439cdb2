package io.balsa.raft.transport.netty.wire;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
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
import io.balsa.raft.transport.netty.wire.proto.WirePreVoteRequest;
import io.balsa.raft.transport.netty.wire.proto.WirePreVoteResponse;
import io.balsa.raft.transport.netty.wire.proto.WireProposeAccepted;
import io.balsa.raft.transport.netty.wire.proto.WireProposeRejected;
import io.balsa.raft.transport.netty.wire.proto.WireProposeRequest;
import io.balsa.raft.transport.netty.wire.proto.WireReadIndexRequest;
import io.balsa.raft.transport.netty.wire.proto.WireReadIndexResponse;
import io.balsa.raft.transport.netty.wire.proto.WireRejectReason;
import io.balsa.raft.transport.netty.wire.proto.WireSnapshotMeta;
import io.balsa.raft.transport.netty.wire.proto.WireTimeoutNow;
import io.balsa.raft.transport.netty.wire.proto.WireVoteRequest;
import io.balsa.raft.transport.netty.wire.proto.WireVoteResponse;

/** Encodes a message as protobuf. Not thread-safe. */
final class MessageEncoder implements Message.Visitor<WireGroupMessage.Builder> {
  static final String REASON_PREFIX = "WIRE_REJECT_REASON_";

  private final WireGroupMessage.Builder wire;

  MessageEncoder(WireGroupMessage.Builder wire) {
    this.wire = wire;
  }

  @Override
  public WireGroupMessage.Builder onPreVoteRequest(Message.PreVoteRequest m) {
    return wire.setPreVoteRequest(
        WirePreVoteRequest.newBuilder().setTerm(m.term()).setLast(id(m.last())));
  }

  @Override
  public WireGroupMessage.Builder onPreVoteResponse(Message.PreVoteResponse m) {
    WirePreVoteResponse.Builder response =
        WirePreVoteResponse.newBuilder()
            .setTerm(m.term())
            .setProposedTerm(m.proposedTerm())
            .setGranted(m.granted());
    m.excludedBy().ifPresent(by -> response.setExcludedBy(id(by)));
    return wire.setPreVoteResponse(response);
  }

  @Override
  public WireGroupMessage.Builder onVoteRequest(Message.VoteRequest m) {
    return wire.setVoteRequest(
        WireVoteRequest.newBuilder()
            .setTerm(m.term())
            .setLast(id(m.last()))
            .setLeadershipTransfer(m.leadershipTransfer()));
  }

  @Override
  public WireGroupMessage.Builder onVoteResponse(Message.VoteResponse m) {
    return wire.setVoteResponse(
        WireVoteResponse.newBuilder().setTerm(m.term()).setGranted(m.granted()));
  }

  @Override
  public WireGroupMessage.Builder onAppendRequest(Message.AppendRequest m) {
    return wire.setAppendRequest(append(m));
  }

  @Override
  public WireGroupMessage.Builder onAppendAccepted(Message.AppendAccepted m) {
    return wire.setAppendAccepted(
        WireAppendAccepted.newBuilder().setTerm(m.term()).setMatchIndex(m.matchIndex()));
  }

  @Override
  public WireGroupMessage.Builder onAppendRejected(Message.AppendRejected m) {
    return wire.setAppendRejected(
        WireAppendRejected.newBuilder()
            .setTerm(m.term())
            .setPrevIndex(m.prevIndex())
            .setHint(id(m.hint()))
            .setIncomingSnapshotIndex(m.incomingSnapshotIndex()));
  }

  @Override
  public WireGroupMessage.Builder onHeartbeatRequest(Message.HeartbeatRequest m) {
    WireHeartbeatRequest.Builder heartbeat =
        WireHeartbeatRequest.newBuilder()
            .setTerm(m.term())
            .setLeaderCommit(m.leaderCommit().index())
            .setLeaderCommitTerm(m.leaderCommit().term())
            .setReadSequence(m.readSequence())
            .setQuiesce(m.quiesce())
            .setRetainLog(m.retainLog());
    m.learnerSince().ifPresent(since -> heartbeat.setLearnerSince(id(since)));
    return wire.setHeartbeatRequest(heartbeat);
  }

  @Override
  public WireGroupMessage.Builder onHeartbeatResponse(Message.HeartbeatResponse m) {
    return wire.setHeartbeatResponse(
        WireHeartbeatResponse.newBuilder()
            .setTerm(m.term())
            .setReadSequence(m.readSequence())
            .setQuiescent(m.quiescent())
            .setLagging(m.lagging())
            .setVersion(m.version()));
  }

  @Override
  public WireGroupMessage.Builder onIntroduction(Message.Introduction m) {
    return wire.setIntroduction(PayloadBytes.toWire(m.state()));
  }

  @Override
  public WireGroupMessage.Builder onTimeoutNow(Message.TimeoutNow m) {
    return wire.setTimeoutNow(WireTimeoutNow.newBuilder().setTerm(m.term()));
  }

  @Override
  public WireGroupMessage.Builder onProposeRequest(Message.ProposeRequest m) {
    WireProposeRequest.Builder propose =
        WireProposeRequest.newBuilder().setTerm(m.term()).setFirstProposalId(m.firstProposalId());
    for (Bytes command : m.commands()) {
      propose.addCommands(PayloadBytes.toWire(command));
    }
    return wire.setProposeRequest(propose);
  }

  @Override
  public WireGroupMessage.Builder onProposeAccepted(Message.ProposeAccepted m) {
    return wire.setProposeAccepted(
        WireProposeAccepted.newBuilder()
            .setTerm(m.term())
            .setFirstProposalId(m.firstProposalId())
            .setFirst(id(m.first()))
            .setCount(m.count()));
  }

  @Override
  public WireGroupMessage.Builder onProposeRejected(Message.ProposeRejected m) {
    return wire.setProposeRejected(
        WireProposeRejected.newBuilder()
            .setTerm(m.term())
            .setFirstProposalId(m.firstProposalId())
            .setCount(m.count())
            .setReason(reason(m.reason())));
  }

  @Override
  public WireGroupMessage.Builder onReadIndexRequest(Message.ReadIndexRequest m) {
    return wire.setReadIndexRequest(
        WireReadIndexRequest.newBuilder().setTerm(m.term()).setReadId(m.readId()));
  }

  @Override
  public WireGroupMessage.Builder onReadIndexResponse(Message.ReadIndexResponse m) {
    return wire.setReadIndexResponse(
        WireReadIndexResponse.newBuilder()
            .setTerm(m.term())
            .setReadId(m.readId())
            .setReadIndex(m.readIndex()));
  }

  @Override
  public WireGroupMessage.Builder onInstallSnapshotRequest(Message.InstallSnapshotRequest m) {
    return wire.setInstallSnapshotRequest(
        WireInstallSnapshotRequest.newBuilder()
            .setTerm(m.term())
            .setMeta(meta(m.meta()))
            .setTransferId(m.transferId())
            .setOffset(m.offset())
            .setChunk(PayloadBytes.toWire(m.chunk()))
            .setLast(m.last())
            .setReusedBytes(m.reusedBytes())
            .setTotalBytes(m.totalBytes()));
  }

  @Override
  public WireGroupMessage.Builder onInstallSnapshotResponse(Message.InstallSnapshotResponse m) {
    return wire.setInstallSnapshotResponse(
        WireInstallSnapshotResponse.newBuilder()
            .setTerm(m.term())
            .setTransferId(m.transferId())
            .setNextOffset(m.nextOffset())
            .setFingerprints(PayloadBytes.toWire(m.fingerprints())));
  }

  @Override
  public WireGroupMessage.Builder onHostHeartbeat(Message.HostHeartbeat m) {
    return wire.setHostHeartbeat(
        WireHostHeartbeat.newBuilder()
            .setStartId(m.startId())
            .setExpectsHeartbeats(m.expectsHeartbeats()));
  }

  private static WireAppendRequest.Builder append(Message.AppendRequest m) {
    WireAppendRequest.Builder append =
        WireAppendRequest.newBuilder()
            .setTerm(m.term())
            .setPrev(id(m.prev()))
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

  private static WireEntryId id(EntryId id) {
    return WireEntryId.newBuilder().setTerm(id.term()).setIndex(id.index()).build();
  }

  private static WireSnapshotMeta meta(SnapshotMeta meta) {
    return WireSnapshotMeta.newBuilder()
        .setLast(id(meta.last()))
        .setTimeMillis(meta.timeMillis())
        .setMembershipId(id(meta.membership().id()))
        .setMembership(PayloadBytes.toWire(meta.membership().membership().encode()))
        .build();
  }

  private static WireRejectReason reason(RejectReason reason) {
    return WireRejectReason.valueOf(REASON_PREFIX + reason.name());
  }
}
