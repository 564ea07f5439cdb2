package io.balsa.kv.members;

import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.Member;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How a member joined its cluster, and the members that it knew when its data directory was created. This information
 * is used until the member's log contains a member list. Immutable.
 *
 * @param restoredOn the member whose restore has printed the {@link JoinToken} that this one has followed
 */
public record BootstrapInfo(
    Kind kind,
    SortedMap<MemberId, List<String>> peerUrls,
    DataOrigin data,
    Optional<MemberId> restoredOn) {
  /** The way a member joined. The names are part of the identity file's format. */
  public enum Kind {
    /** The member is an initial member of a bootstrapped cluster. */
    FOUNDER,
    /** The member was added to an existing cluster, or continues a member of etcd. */
    JOINED,
    /** The member is an initial member of a cluster that was restored from a snapshot. */
    RESTORED,
    /** An earlier build was interrupted during {@code --force-new-cluster}; the Raft log may still contain the old membership. */
    FORCING,
    /** {@code --force-new-cluster} has completed, or was ignored after a restore. The member hasn't been started without it since. */
    FORCED,
    /** The member was {@link #FORCED} or {@link #RESTORED}, and has since been started without the flag. */
    SETTLED
  }

  public BootstrapInfo {
    peerUrls = Collections.unmodifiableSortedMap(new TreeMap<>(peerUrls));
  }

  public BootstrapInfo(Kind kind, SortedMap<MemberId, List<String>> peerUrls) {
    this(kind, peerUrls, DataOrigin.OWN, Optional.empty());
  }

  public static BootstrapInfo initial(InitialCluster cluster) {
    SortedMap<MemberId, List<String>> urls = new TreeMap<>();
    for (String name : cluster.peerUrls().keySet()) {
      urls.put(cluster.memberId(name), MemberUrls.texts(cluster.peerUrlsOf(name)));
    }
    return new BootstrapInfo(Kind.FOUNDER, urls);
  }

  public static BootstrapInfo joined(List<Member> members) {
    SortedMap<MemberId, List<String>> urls = new TreeMap<>();
    members.forEach(
        member -> urls.put(new MemberId(member.getID()), List.copyOf(member.getPeerURLsList())));
    return new BootstrapInfo(Kind.JOINED, urls);
  }

  public static BootstrapInfo restored(InitialCluster cluster) {
    return new BootstrapInfo(Kind.RESTORED, initial(cluster).peerUrls());
  }

  public BootstrapInfo with(Kind newKind) {
    return new BootstrapInfo(newKind, peerUrls, data, restoredOn);
  }

  public BootstrapInfo with(DataOrigin newData) {
    return new BootstrapInfo(kind, peerUrls, newData, restoredOn);
  }

  public boolean isFounder() {
    return kind == Kind.FOUNDER;
  }

  /** Returns the initial member list, which has no names and no client URLs yet. */
  public List<Member> members() {
    return peerUrls.entrySet().stream()
        .map(member ->
            Member.newBuilder()
                .setID(member.getKey().value())
                .addAllPeerURLs(member.getValue())
                .build())
        .toList();
  }
}
