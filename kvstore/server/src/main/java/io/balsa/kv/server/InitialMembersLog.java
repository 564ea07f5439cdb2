package io.balsa.kv.server;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.members.InitialCluster;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig.BootstrapQuorum;
import java.util.Collections;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs which initial members a new cluster is waiting for, and when it starts without them. The Raft node calls this
 * listener on one thread at a time.
 */
final class InitialMembersLog implements Consumer<NodeStatus> {
  private static final Logger log = LoggerFactory.getLogger(InitialMembersLog.class);

  /** The name and the peer URLs of each initial member. */
  private final Map<NodeId, String> descriptions = new TreeMap<>();

  private final boolean isMajorityEnough;
  private SortedSet<NodeId> missing = Collections.emptySortedSet();

  InitialMembersLog(BootstrapInfo origin, InitialCluster flags, BootstrapQuorum quorum) {
    this.isMajorityEnough = quorum == BootstrapQuorum.MAJORITY;
    origin
        .peerUrls()
        .forEach((member, urls) -> descriptions.put(member.toNodeId(), member + " at " + urls));
    // Take only the members' names and URL texts from the flags, not the set of members: the flags
    // may have changed since the first start.
    for (String name : flags.peerUrls().keySet()) {
      MemberId member = flags.memberId(name);
      String urls = String.join(", ", MemberUrls.texts(flags.peerUrlsOf(name)));
      descriptions.replace(member.toNodeId(), name + " at " + urls);
    }
  }

  @Override
  public void accept(NodeStatus status) {
    if (!status.missingVoters().isEmpty() && !status.missingVoters().equals(missing)) {
      log.info(waiting(status.missingVoters()));
    }
    missing = status.missingVoters();
  }

  /** Warns if this member has bootstrapped the cluster without some others. Thread-safe. */
  void onBootstrapped(NodeId self, Membership founders) {
    SortedSet<NodeId> absent = new TreeSet<>(descriptions.keySet());
    absent.removeAll(founders.voters());
    if (!absent.isEmpty() && !absent.contains(self)) {
      log.warn(starting(absent));
    }
  }

  String waiting(SortedSet<NodeId> absent) {
    int total = descriptions.size();
    int reached = total - absent.size();
    boolean startsSoon = isMajorityEnough && reached > total / 2;
    return String.format(
        "waiting for %s before the first election: %d of %d initial members reached%s",
        describe(absent),
        reached,
        total,
        startsSoon ? ", which start the cluster in a few seconds if no other member appears" : "");
  }

  String starting(SortedSet<NodeId> absent) {
    int total = descriptions.size();
    return String.format(
        "starting with %d of %d initial members; not reached yet: %s. Start the missing members"
            + " soon: until they have joined, committed writes can be lost if another member loses"
            + " its disk",
        total - absent.size(), total, describe(absent));
  }

  private String describe(SortedSet<NodeId> members) {
    return members.stream()
        .map(member -> descriptions.getOrDefault(member, member.value()))
        .collect(Collectors.joining(" and "));
  }
}
