package io.balsa.raft.protocol;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.Role;
import io.balsa.raft.model.SnapshotMeta;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Formats the inputs and outputs of the core for logs, scenarios and the simulator. Each value is formatted as one
 * line, which is the same on every JVM, so that tests can compare it with golden files. Stateless and thread-safe.
 */
public final class ProtocolPrinter {
  /** The maximum length of a list that is printed in full. A longer list is reduced to its first and last element. */
  private static final int ENTRIES_SHOWN_MAX = 6;

  private ProtocolPrinter() {}

  /** Formats an input, for example {@code n2 VoteResponse t1 granted}, {@code persisted #4} or {@code time}. */
  public static String input(Input input) {
    return switch (input) {
      case Input.TimePassed _ -> "time";
      case Input.Received received -> received.from() + " " + message(received.message());
      case Input.Propose propose ->
          "propose "
              + range(propose.firstProposalId(), propose.commands().size())
              + " "
              + commands(propose.commands());
      case Input.ChangeMembership request -> {
        MembershipChange change = request.change();
        yield "change "
            + request.proposalId()
            + " to voters="
            + change.voters()
            + " learners="
            + change.learners()
            + (change.promotable().isEmpty() ? "" : " promotable=" + change.promotable())
            + change.expected().map(id -> " expected=" + id).orElse("")
            + (change.requiresCaughtUpVoters() ? "" : " allow-lagging-voters");
      }
      case Input.ReadBarrier read -> "read " + read.readId() + (read.byLease() ? " by lease" : "");
      case Input.TransferLeadership transfer ->
          "transfer to " + transfer.target() + (transfer.pins() ? " and pin" : "");
      case Input.Persisted persisted -> "persisted #" + persisted.persistId();
      case Input.Applied applied -> "applied " + applied.index();
      case Input.SnapshotTaken taken ->
          "snapshot taken through "
              + taken.appliedThrough()
              + " compact through "
              + taken.compactThrough();
      case Input.SnapshotIncoming incoming ->
          incoming.throughIndex() > 0
              ? "incoming snapshot through " + incoming.throughIndex()
              : "no incoming snapshot";
      case Input.SnapshotReceived received ->
          "snapshot received from " + received.from() + ": " + snapshot(received.meta());
      case Input.SnapshotSent sent ->
          "snapshot sent to " + sent.peer() + ": " + snapshot(sent.meta());
      case Input.SnapshotFailed failed -> "snapshot failed to " + failed.peer();
      case Input.PeerUnreachable unreachable -> "unreachable " + unreachable.peer();
      case Input.PeerSilent silent -> "silent " + silent.peer();
      case Input.Wake _ -> "wake";
      case Input.Identified identified ->
          "identified founders="
              + identified.founders().keySet()
              + " missing="
              + identified.missing();
    };
  }

  public static String message(Message message) {
    return switch (message) {
      case Message.PreVoteRequest request ->
          "PreVoteRequest t" + request.term() + " last=" + request.last();
      case Message.PreVoteResponse response ->
          "PreVoteResponse t"
              + response.term()
              + " for=t"
              + response.proposedTerm()
              + verdict(response.granted())
              + response.excludedBy().map(id -> " excluded=" + id).orElse("");
      case Message.VoteRequest request ->
          "VoteRequest t"
              + request.term()
              + " last="
              + request.last()
              + (request.leadershipTransfer() ? " transfer" : "");
      case Message.VoteResponse response ->
          "VoteResponse t" + response.term() + verdict(response.granted());
      default -> replicationMessage(message);
    };
  }

  private static String replicationMessage(Message message) {
    return switch (message) {
      case Message.AbridgedAppend abridged ->
          replicationMessage(abridged.append()) + " references=" + abridged.references().size();
      case Message.AppendRequest request ->
          "Append t"
              + request.term()
              + " prev="
              + request.prev()
              + (request.entries().isEmpty() ? "" : " " + entries(request.entries()))
              + " commit="
              + request.leaderCommit();
      case Message.AppendAccepted response ->
          "AppendAccepted t" + response.term() + " match=" + response.matchIndex();
      case Message.AppendRejected response ->
          "AppendRejected t"
              + response.term()
              + " prev="
              + response.prevIndex()
              + " hint="
              + response.hint()
              + (response.incomingSnapshotIndex() > 0
                  ? " incoming=" + response.incomingSnapshotIndex()
                  : "");
      case Message.HeartbeatRequest request ->
          "Heartbeat t"
              + request.term()
              + " commit="
              + commit(request)
              + " read="
              + request.readSequence()
              + (request.learnerSince().map(since -> " learner-since=" + since).orElse(""))
              + (request.quiesce() ? " quiesce" : "")
              + (request.retainLog() ? " retain-log" : "");
      case Message.HeartbeatResponse response ->
          "HeartbeatResponse t"
              + response.term()
              + " read="
              + response.readSequence()
              + (response.quiescent() ? " quiescent" : "")
              + (response.lagging() ? " lagging" : "");
      case Message.TimeoutNow request ->
          "TimeoutNow t" + request.term() + (request.pins() ? " pins" : "");
      case Message.Contradiction report -> "Contradiction t" + report.term();
      case Message.Outvoted verdict ->
          "Outvoted t" + verdict.term() + " by " + verdict.supporters();
      default -> otherMessage(message);
    };
  }

  private static String otherMessage(Message message) {
    return switch (message) {
      case Message.ProposeRequest request ->
          "ProposeRequest t"
              + request.term()
              + " "
              + range(request.firstProposalId(), request.commands().size())
              + " "
              + commands(request.commands());
      case Message.ProposeAccepted response ->
          "ProposeAccepted t"
              + response.term()
              + " "
              + range(response.firstProposalId(), response.count())
              + " at "
              + response.first();
      case Message.ProposeRejected response ->
          "ProposeRejected t"
              + response.term()
              + " "
              + range(response.firstProposalId(), response.count())
              + " "
              + response.reason();
      case Message.ReadIndexRequest request ->
          "ReadIndexRequest t" + request.term() + " read=" + request.readId();
      case Message.ReadIndexResponse response ->
          "ReadIndexResponse t"
              + response.term()
              + " read="
              + response.readId()
              + " index="
              + response.readIndex();
      case Message.InstallSnapshotRequest request ->
          "InstallSnapshot t"
              + request.term()
              + " "
              + snapshot(request.meta())
              + " transfer="
              + request.transferId()
              + " offset="
              + request.offset()
              + " bytes="
              + request.chunk().size()
              + (request.last() ? " last" : "");
      case Message.InstallSnapshotResponse response ->
          "InstallSnapshotResponse t"
              + response.term()
              + " transfer="
              + response.transferId()
              + " next="
              + response.nextOffset();
      case Message.HostHeartbeat heartbeat ->
          "HostHeartbeat start="
              + heartbeat.startId()
              + (heartbeat.expectsHeartbeats() ? " expects-heartbeats" : "");
      case Message.Introduction _ -> "Introduction";
      default -> message.toString();
    };
  }

  /** Formats a message and its receiver, for example {@code n2 Append t2 prev=11@t2 last=12@t2 commit=11}. */
  public static String send(Send send) {
    return send.to()
        + " "
        + switch (send) {
          case Send.Deliver deliver -> message(deliver.message());
          case Send.Append append ->
              "Append t"
                  + append.term()
                  + " prev="
                  + append.prev()
                  + " last="
                  + append.last()
                  + " commit="
                  + append.leaderCommit();
          case Send.SendSnapshot snapshot ->
              "Snapshot t" + snapshot.term() + " atLeast=" + snapshot.atLeast();
        };
  }

  /** Formats a batch, for example {@code #4 t2 vote=n1 12@t2 "x=1"}. */
  public static String batch(PersistBatch batch) {
    StringBuilder text = new StringBuilder("#").append(batch.persistId());
    batch.hardState().ifPresent(state -> text.append(' ').append(state));
    batch.resetTo().ifPresent(meta -> text.append(" reset to ").append(snapshot(meta)));
    if (!batch.entries().isEmpty()) {
      text.append(' ').append(entries(batch.entries()));
    }
    return text.toString();
  }

  /** Returns one line per effect, in the order in which the driver carries out the effects. */
  public static List<String> ready(Ready ready) {
    List<String> lines = new ArrayList<>();
    ready.persist().ifPresent(batch -> lines.add("persist " + batch(batch)));
    ready.sends().forEach(send -> lines.add("send " + send(send)));
    ready
        .sendsAfterPersist()
        .forEach(send -> lines.add("after #" + ready.afterPersistId() + ": send " + send(send)));
    ready.install().ifPresent(meta -> lines.add("install " + snapshot(meta)));
    ready.apply().ifPresent(range -> lines.add("apply " + range));
    ready.compact().ifPresent(meta -> lines.add("compact through " + meta.last()));
    ready.proposals().forEach(decision -> lines.add(decision(decision)));
    ready.reads().forEach(decision -> lines.add(decision(decision)));
    return lines;
  }

  /** Formats a status, for example {@code n3 Follower t2 vote=n1 leader=n1 log=1..12@t2 persisted=12 …}. */
  public static String status(CoreStatus status) {
    StringBuilder text =
        new StringBuilder()
            .append(status.self())
            .append(' ')
            .append(role(status.role()))
            .append(
                status.participation() == Participation.MEMBER
                    ? ""
                    : " " + participation(status.participation()))
            .append(" t")
            .append(status.term())
            .append(" vote=")
            .append(nodeOrNone(status.votedFor()))
            .append(" leader=")
            .append(nodeOrNone(status.leader()))
            .append(" log=")
            .append(status.firstIndex())
            .append("..")
            .append(status.last())
            .append(" persisted=")
            .append(status.persistedIndex())
            .append(" commit=")
            .append(status.commitIndex())
            .append(" applied=")
            .append(status.appliedIndex());
    if (!status.matchIndex().isEmpty()) {
      text.append(" match=");
      text.append(
          status.matchIndex().entrySet().stream()
              .map(match -> match.getKey() + ":" + match.getValue())
              .collect(Collectors.joining(",")));
    }
    if (status.quiescent()) {
      text.append(" quiescent");
    }
    return text.toString();
  }

  public static String decision(ProposalDecision decision) {
    String which = "proposals " + range(decision.firstProposalId(), decision.count());
    return switch (decision) {
      case ProposalDecision.Accepted accepted -> which + " accepted at " + accepted.first();
      case ProposalDecision.Rejected rejected ->
          which + " rejected " + rejected.reason() + " leader=" + nodeOrNone(rejected.leader());
      case ProposalDecision.Unknown _ -> which + " unknown";
    };
  }

  public static String decision(ReadDecision decision) {
    String which = "read " + decision.readId();
    return switch (decision) {
      case ReadDecision.Granted granted -> which + " granted at " + granted.readIndex();
      case ReadDecision.Rejected rejected ->
          which + " rejected " + rejected.reason() + " leader=" + nodeOrNone(rejected.leader());
    };
  }

  /** Formats an entry, for example {@code 12@t2 "x=1"}, {@code 12@t2 noop} or {@code 12@t2 members n1,n2,n3}. */
  public static String entry(Entry entry) {
    return switch (entry.kind()) {
      case NOOP -> entry.id() + " noop";
      case OMITTED -> entry.id() + " omitted";
      case COMMAND -> entry.id() + " " + entry.payload();
      case MEMBERSHIP -> entry.id() + " " + membership(Membership.decode(entry.payload()));
    };
  }

  public static String entries(List<Entry> entries) {
    if (entries.size() <= ENTRIES_SHOWN_MAX) {
      return entries.stream().map(ProtocolPrinter::entry).collect(Collectors.joining(" "));
    }
    return entry(entries.get(0))
        + " .. "
        + entry(entries.get(entries.size() - 1))
        + " ("
        + entries.size()
        + " entries)";
  }

  /** Formats a membership, for example {@code members n1,n2 leaving n3 learners n4,n5 promotable n5}. */
  public static String membership(Membership membership) {
    StringBuilder text = new StringBuilder("members ").append(nodes(membership.voters()));
    if (membership.isJoint()) {
      text.append(" leaving ").append(nodes(membership.outgoingVoters()));
    }
    if (!membership.learners().isEmpty()) {
      text.append(" learners ").append(nodes(membership.learners()));
    }
    if (!membership.promotable().isEmpty()) {
      text.append(" promotable ").append(nodes(membership.promotable()));
    }
    if (!membership.endpoints().isEmpty()) {
      text.append(" endpoints ").append(membership.endpoints());
    }
    if (!membership.priorities().isEmpty()) {
      text.append(" priorities ").append(membership.priorities());
    }
    if (!membership.witnesses().isEmpty()) {
      text.append(" witnesses ").append(nodes(membership.witnesses()));
    }
    return text.toString();
  }

  /** Formats a snapshot, for example {@code snapshot 10@t2 members n1,n2,n3}. */
  public static String snapshot(SnapshotMeta meta) {
    return "snapshot " + meta.last() + " " + membership(meta.membership().membership());
  }

  private static String participation(Participation participation) {
    return participation.name().toLowerCase(Locale.ROOT);
  }

  public static String role(Role role) {
    return switch (role) {
      case FOLLOWER -> "Follower";
      case PRE_CANDIDATE -> "PreCandidate";
      case CANDIDATE -> "Candidate";
      case LEADER -> "Leader";
    };
  }

  private static String nodeOrNone(Optional<NodeId> node) {
    return node.map(NodeId::value).orElse("-");
  }

  private static String nodes(Collection<NodeId> nodes) {
    return nodes.isEmpty()
        ? "none"
        : nodes.stream().map(NodeId::value).collect(Collectors.joining(","));
  }

  private static String range(long first, long count) {
    return count == 1 ? Long.toString(first) : first + ".." + (first + count - 1);
  }

  private static String commands(List<Bytes> commands) {
    if (commands.size() <= ENTRIES_SHOWN_MAX) {
      return commands.stream().map(Bytes::toString).collect(Collectors.joining(" "));
    }
    return commands.get(0)
        + " .. "
        + commands.get(commands.size() - 1)
        + " ("
        + commands.size()
        + " commands)";
  }

  /** Returns the commit index, with the entry's term only if it differs from the leader's term. */
  private static String commit(Message.HeartbeatRequest request) {
    EntryId commit = request.leaderCommit();
    boolean isPlain = commit.index() == 0 || commit.term() == request.term();
    return isPlain ? Long.toString(commit.index()) : commit.toString();
  }

  private static String verdict(boolean granted) {
    return granted ? " granted" : " refused";
  }
}
