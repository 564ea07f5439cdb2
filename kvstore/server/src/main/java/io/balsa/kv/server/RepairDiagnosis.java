package io.balsa.kv.server;

import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RemovedException;
import io.balsa.raft.model.HostIdentity;
import java.net.URI;
import java.util.Collection;
import java.util.Optional;

/** Explains from the member lists of the peers why no leader confirms a {@link SelfRepair}. Thread-safe. */
final class RepairDiagnosis {
  private static final String UNKNOWN_MEMBER =
      "the cluster doesn't know this member. To join it without this data, "
          + RemovedException.stepsToJoin("the directory");

  private final MemberIdentity self;
  private final long raftCluster;
  private volatile Optional<String> finding = Optional.empty();
  private volatile boolean isRemoved;

  /** @param raftCluster the id of the member's Raft cluster; 0 if it is unknown */
  RepairDiagnosis(MemberIdentity self, long raftCluster) {
    this.self = self;
    this.raftCluster = raftCluster;
  }

  /** Adds the response to a linearizable query. */
  void add(MembersResponse list) {
    // Compare the Raft cluster ids too: members that bootstrap again after losing their disks keep
    // their etcd cluster id.
    if (list.getClusterId() != self.clusterId()
        || HostIdentity.areForeign(raftCluster, list.getRaftClusterId())) {
      finding =
          Optional.of(
              ("it belongs to Raft cluster %s, but the other members have bootstrapped cluster %s. Keep this directory, which"
                      + " may hold the only copy of the data. To join them without it, move it away, and start with --balsa-refill-empty-directory")
                  .formatted(
                      HostIdentity.format(raftCluster),
                      HostIdentity.format(list.getRaftClusterId())));
    } else if (list.getRemovedIdsList().contains(self.member().value())) {
      isRemoved = true;
    } else {
      finding =
          list.getMembersList().stream()
              .filter(member -> member.getID() == self.member().value())
              .map(member ->
                  "the cluster has a leader, but it doesn't reach this process at the peer URL "
                      + String.join(" or ", member.getPeerURLsList())
                      + ". If the member runs elsewhere, this directory is a copy. If it has moved, run 'etcdctl member update'")
              .findFirst()
              .or(() -> Optional.of(UNKNOWN_MEMBER));
    }
  }

  boolean isRemoved() {
    return isRemoved;
  }

  String reason(Collection<URI> queried) {
    return finding.orElse(
        "no response from a majority of the members at "
            + queried
            + ". Start the other members first");
  }
}
