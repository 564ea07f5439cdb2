package io.balsa.raft.server;

import io.balsa.raft.archive.Archiver;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Membership;
import io.balsa.raft.server.wire.ClusterWire.GroupTag;
import java.util.Optional;
import java.util.TreeMap;

/** Converts the {@link GroupTag} in a group's membership. */
final class GroupTags {
  private GroupTags() {}

  static GroupTag of(Membership membership) {
    return Protobuf.decode(GroupTag.parser(), membership.data().group());
  }

  static Membership.Data data(GroupTag tag) {
    return new Membership.Data(new TreeMap<>(), Bytes.wrap(tag.toByteArray()));
  }

  /** Returns the timeline, or empty if the membership is still unknown. */
  static Optional<Archiver.Target> target(Membership membership) {
    GroupTag tag = of(membership);
    Optional<String> parent = Optional.of(tag.getParent()).filter(id -> !id.isEmpty());
    return tag.getTimeline().isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Archiver.Target(
                new Timeline(tag.getTimeline(), tag.getHistory(), parent, tag.getBranchIndex()),
                tag.getSucceeds() ? Archiver.Mode.SUCCEED : Archiver.Mode.BEGIN));
  }

  /** Returns the tag of a group that continues another timeline after the entry {@code index}. */
  static GroupTag branch(GroupTag parent, String timeline, long index) {
    return parent.toBuilder()
        .setTimeline(timeline)
        .setParent(parent.getTimeline())
        .setBranchIndex(index)
        .clearSucceeds()
        .build();
  }
}
