package io.balsa.kv.kept;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.Membership.Versions;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The messages that each release's recorded frames must decode to. A release has recorded a prefix of this list, so add new ones
 * at the end.
 */
final class PeerMessages {
  private static final NodeId A = NodeId.of("a");
  private static final NodeId B = NodeId.of("b");
  private static final NodeId C = NodeId.of("c");
  private static final NodeId D = NodeId.of("d");
  private static final NodeId E = NodeId.of("e");
  private static final EntryId ID = new EntryId(3, 400);
  private static final Bytes PAYLOAD = Bytes.utf8("payload");

  private static final Membership MEMBERS =
      new Membership(set(A, B), set(A, C), set(D, E), set(D))
          .withEndpoints(Map.of(A, "localhost:1", B, "localhost:2"))
          .withPriorities(Map.of(A, 7))
          .withWitnesses(List.of(E))
          .withDirectories(Map.of(B, -8L))
          .withData(new Membership.Data(new TreeMap<>(Map.of(A, PAYLOAD)), Bytes.utf8("group")))
          .withVersions(Versions.of(1).withMembers(Map.of(A, 1, B, 2)));

  private static final List<Entry> ENTRIES =
      List.of(
          Entry.noop(new EntryId(3, 401)).withTime(1000),
          Entry.command(new EntryId(4, 402), PAYLOAD).withTime(2000),
          Entry.command(new EntryId(4, 403), PAYLOAD).forWitness(),
          Entry.membership(new EntryId(5, 404), MEMBERS),
          Entry.membership(new EntryId(5, 405), MEMBERS.withVersions(Versions.ofNewGroup(9))));

  private static final SnapshotMeta SNAPSHOT =
      new SnapshotMeta(ID, new MembershipEntry(new EntryId(2, 300), MEMBERS), 3000);

  private static final List<Message> MESSAGES =
      List.of(
          new Message.PreVoteRequest(5, ID),
          new Message.PreVoteResponse(5, 6, true),
          Message.PreVoteResponse.excluded(5, ID, Bytes.utf8("lineage")),
          new Message.VoteRequest(5, ID, true),
          new Message.VoteResponse(5, true),
          new Message.AppendRequest(5, ID, 9, ENTRIES, 6),
          new Message.AbridgedAppend(
              new Message.AppendRequest(5, ID, 9, ENTRIES, 6),
              List.of(new Message.AbridgedAppend.Reference(1, 7, -8))),
          new Message.AppendAccepted(5, 6),
          new Message.AppendRejected(5, 600, ID, 7),
          new Message.HeartbeatRequest(5, ID, 6, Optional.of(new EntryId(2, 7)), true, false, 0, 0),
          new Message.HeartbeatRequest(5, ID, 6, Optional.empty(), false, true, -8, 9),
          new Message.HeartbeatResponse(5, 6, true, false, Message.HeartbeatResponse.NO_VERSION, 0),
          new Message.HeartbeatResponse(5, 6, false, true, 7, 0),
          new Message.TimeoutNow(5, 100, true),
          new Message.Contradiction(5),
          new Message.Outvoted(5, -6, List.copyOf(MEMBERS.voters())),
          new Message.ProposeRequest(5, 6, List.of(PAYLOAD, Bytes.EMPTY)),
          new Message.ProposeAccepted(5, 6, ID, 7),
          new Message.ProposeRejected(5, 6, 7, RejectReason.OVERLOADED),
          new Message.ReadIndexRequest(5, -6),
          new Message.ReadIndexResponse(5, -6, 7),
          new Message.InstallSnapshotRequest(5, SNAPSHOT, 6, 7, PAYLOAD, true, 0, 14),
          new Message.InstallSnapshotRequest(5, SNAPSHOT, 6, 7, Bytes.EMPTY, false, 8, 900),
          new Message.InstallSnapshotResponse(5, 6, 7, PAYLOAD, 8),
          new Message.HostHeartbeat(-5, true),
          new Message.Ping(-5),
          new Message.Pong(-5, -6, true, new TreeMap<>(Map.of(MEMBERS.voters().first(), 7L))),
          new Message.Introduction(PAYLOAD));

  static final List<GroupMessage> ALL =
      MESSAGES.stream()
          .map(message -> new GroupMessage(GroupId.of(9), message, new HostIdentity(-10, 11)))
          .toList();

  private PeerMessages() {}

  private static SortedSet<NodeId> set(NodeId... nodes) {
    return new TreeSet<>(List.of(nodes));
  }
}
