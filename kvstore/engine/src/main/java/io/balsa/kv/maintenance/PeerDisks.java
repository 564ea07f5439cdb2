package io.balsa.kv.maintenance;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.peer.DiskReport;
import io.balsa.kv.proto.peer.DiskReport.Space;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Tracks which other members are short of disk space. The members exchange reports only while one of them is short. The reports
 * bypass the Raft log, which a full disk can't store. Thread-safe.
 */
final class PeerDisks {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final MemberId self;
  private final PeerCalls peers;

  /** The latest report of each peer. A reported shortage remains valid while its peer doesn't answer. */
  private final Map<NodeId, DiskReport> reports = new ConcurrentHashMap<>();

  /** The peers that haven't answered the latest call. */
  private final Set<NodeId> silent = ConcurrentHashMap.newKeySet();

  private final Set<NodeId> called = ConcurrentHashMap.newKeySet();
  private volatile Space ownSpace = Space.HAS_ROOM;
  private volatile Optional<NodeId> leader = Optional.empty();

  PeerDisks(MemberId self, PeerCalls peers) {
    this.self = self;
    this.peers = peers;
    peers.serve(
        PeerMethod.DISK_SPACE,
        (report, caller) -> {
          remember(new MemberId(report.getMemberId()).toNodeId(), report);
          return CompletableFuture.completedFuture(ownReport());
        });
  }

  private void remember(NodeId peer, DiskReport report) {
    reports.put(peer, report);
    silent.remove(peer);
  }

  private DiskReport ownReport() {
    return DiskReport.newBuilder()
        .setMemberId(self.value())
        .setSpace(ownSpace)
        .addAllSilent(silent.stream().map(NodeId::toString).sorted().toList())
        .build();
  }

  /** Exchanges reports if necessary. Must be called periodically. */
  void update(Membership membership, Optional<NodeId> leader, Space space) {
    this.leader = leader;
    ownSpace = space;
    reports.keySet().removeIf(peer -> !membership.isVoter(peer));
    if (space == Space.HAS_ROOM && reports.keySet().stream().noneMatch(this::isShort)) {
      reports.values().removeIf(report -> report.getSpace() == Space.HAS_ROOM);
      silent.clear();
      return;
    }
    for (NodeId peer : membership.members()) {
      if (!isSelf(peer) && called.add(peer)) {
        var _ =
            peers
                .call(peer, PeerMethod.DISK_SPACE, ownReport(), null, TIMEOUT)
                .whenComplete((report, failure) -> {
                  if (failure == null) {
                    remember(peer, report);
                  } else {
                    silent.add(peer);
                  }
                  called.remove(peer);
                });
      }
    }
  }

  /** Whether the peer has reported free space during the current shortage, and still answers. */
  boolean hasRoom(NodeId peer) {
    return reports.containsKey(peer) && !isShort(peer) && !silent.contains(peer);
  }

  /**
   * Returns whether writes must be refused, to keep the remaining space for cleaning up. A voter that doesn't answer may only be
   * rebooting, so writes go on without it until a disk has used half of its reserve.
   */
  boolean isExhausted(Membership membership) {
    return isInEveryQuorum(membership, this::isShort)
        || (needsReserve(membership)
            && membership.voters().stream()
                .anyMatch(voter -> spaceOf(voter) == Space.CRITICAL && !isAbsent(voter)));
  }

  /**
   * Whether the reachable voters form a quorum only with a voter that is short of space, so that commits use up its reserved
   * space.
   */
  boolean needsReserve(Membership membership) {
    return !isInEveryQuorum(membership, this::isAbsent)
        && isInEveryQuorum(membership, voter -> isShort(voter) || isAbsent(voter));
  }

  /** Whether no majority with free disk space would remain if this member ran short of space. */
  boolean needsOwnRoom(Membership membership) {
    return isInEveryQuorum(membership, voter -> isSelf(voter) || isShort(voter));
  }

  List<NodeId> shortVoters(Membership membership) {
    return membership.voters().stream().filter(this::isShort).toList();
  }

  private static boolean isInEveryQuorum(Membership membership, Predicate<NodeId> kind) {
    long count = membership.voters().stream().filter(kind).count();
    return count > 0 && 2 * count >= membership.voters().size();
  }

  /**
   * Returns whether the voter is unreachable, and so stores no new entries. Only its connection to the leader matters, so the
   * leader's report takes precedence over this member's observation.
   */
  private boolean isAbsent(NodeId voter) {
    return leader
        .filter(node -> !silent.contains(node))
        .map(reports::get)
        .map(report -> report.getSilentList().contains(voter.toString()))
        .orElseGet(() -> silent.contains(voter));
  }

  private boolean isShort(NodeId member) {
    return spaceOf(member) != Space.HAS_ROOM;
  }

  private Space spaceOf(NodeId member) {
    return isSelf(member)
        ? ownSpace
        : reports.getOrDefault(member, DiskReport.getDefaultInstance()).getSpace();
  }

  private boolean isSelf(NodeId member) {
    return member.equals(self.toNodeId());
  }
}
