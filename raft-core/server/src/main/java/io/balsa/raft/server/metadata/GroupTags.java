package io.balsa.raft.server.metadata;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.Writer;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipChange;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Encodes and decodes the {@link GroupTag}: the server's own data in a group's membership, such as its archive timeline. */
public final class GroupTags {
  private GroupTags() {}

  public static GroupTag of(Membership membership) {
    return Protobuf.decode(GroupTag.parser(), membership.data().group());
  }

  public static Membership.Data data(GroupTag tag) {
    return new Membership.Data(new TreeMap<>(), Bytes.wrap(tag.toByteArray()));
  }

  /** Returns the {@link Timeline} to which this group's log is archived; empty while the node doesn't know its membership. */
  public static Optional<Archiver.Target> target(RaftNode<?> node) {
    GroupTag tag = of(node.status().membership());
    Optional<String> parent = Optional.of(tag.getParent()).filter(id -> !id.isEmpty());
    return tag.getTimeline().isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Archiver.Target(
                new Timeline(tag.getTimeline(), tag.getHistory(), parent, tag.getBranchIndex()),
                tag.getSucceeds() ? Archiver.Mode.SUCCEED : Archiver.Mode.BEGIN,
                Optional.of(new Writers(node, tag.getTimeline()))));
  }

  /**
   * Returns the tag for a restored or recovered group, whose new archive timeline branches off the parent's after the entry
   * {@code index}.
   */
  public static GroupTag branch(GroupTag parent, String timeline, long index) {
    return parent.toBuilder()
        .setTimeline(timeline)
        .setParent(parent.getTimeline())
        .setBranchIndex(index)
        .clearSucceeds()
        .clearWriters()
        .build();
  }

  /** Records the leaders that have uploaded to a group's archive, in the {@link GroupTag} of its membership. */
  private record Writers(RaftNode<?> node, String timeline) implements Writer.Registry {
    @Override
    public List<Writer> writers() {
      GroupTag committed = of(node.status().committedMembership());
      return committed.getTimeline().equals(timeline) ? writersOf(committed) : List.of();
    }

    @Override
    public CompletableFuture<?> add(Writer writer) {
      NodeStatus now = node.status();
      GroupTag old = of(now.membership());
      GroupTag.Builder tag = old.toBuilder().clearWriters();
      for (Writer each : writer.addedTo(writersOf(old))) {
        tag.addWritersBuilder().setTerm(each.term()).setNonce(each.nonce());
      }
      return tag.build().equals(old)
          ? CompletableFuture.completedFuture(null)
          : node.changeMembership(
              MembershipChange.keepingMembers(now.membershipId(), now.membership())
                  .withData(data(tag.build())));
    }

    private static List<Writer> writersOf(GroupTag tag) {
      return tag.getWritersList().stream()
          .map(each -> new Writer(each.getTerm(), each.getNonce()))
          .toList();
    }
  }
}
