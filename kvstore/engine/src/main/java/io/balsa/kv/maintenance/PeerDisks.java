package io.balsa.kv.maintenance;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.command.SpaceReport;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows which other members are short of disk space. The members exchange reports only while one of them is, and outside the log, which
 * a full disk can't store. Thread-safe.
 */
final class PeerDisks {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private enum Condition {
    HAS_ROOM,
    SHORT
  }

  private final MemberId self;
  private final PeerCalls peers;
  private final Map<NodeId, Condition> conditions = new ConcurrentHashMap<>();
  private final Set<NodeId> called = ConcurrentHashMap.newKeySet();
  private volatile boolean isSelfShort;

  PeerDisks(MemberId self, PeerCalls peers) {
    this.self = self;
    this.peers = peers;
    peers.serve(
        PeerMethod.DISK_SPACE,
        (report, caller) -> {
          conditions.put(new MemberId(report.getMemberId()).toNodeId(), conditionOf(report));
          return CompletableFuture.completedFuture(ownReport());
        });
  }

  private static Condition conditionOf(SpaceReport report) {
    return report.getFull() ? Condition.SHORT : Condition.HAS_ROOM;
  }

  private SpaceReport ownReport() {
    return SpaceReport.newBuilder().setMemberId(self.value()).setFull(isSelfShort).build();
  }

  /** Exchanges reports if necessary. Must be called periodically. */
  void update(Membership membership, boolean isShort) {
    isSelfShort = isShort;
    conditions.keySet().removeIf(peer -> !membership.isVoter(peer));
    if (!isShort && !conditions.containsValue(Condition.SHORT)) {
      conditions.values().removeIf(condition -> condition != Condition.SHORT);
      return;
    }
    for (NodeId peer : membership.members()) {
      if (!peer.equals(self.toNodeId()) && called.add(peer)) {
        var unused =
            peers
                .call(peer, PeerMethod.DISK_SPACE, ownReport(), null, TIMEOUT)
                .whenComplete(
                    (report, failure) -> {
                      if (failure == null) {
                        conditions.put(peer, conditionOf(report));
                      } else {
                        // Silence neither begins nor ends a shortage.
                        conditions.remove(peer, Condition.HAS_ROOM);
                      }
                      called.remove(peer);
                    });
      }
    }
  }

  /** Whether the peer has reported free space during the current shortage. */
  boolean hasRoom(NodeId peer) {
    return conditions.get(peer) == Condition.HAS_ROOM;
  }

  /** Returns whether no majority can commit an entry without using a disk's reserve, even if all stopped members return. */
  boolean isMajorityShort(Membership membership, boolean assumeSelfShort) {
    boolean countsSelf = assumeSelfShort && membership.isVoter(self.toNodeId());
    if (!countsSelf && !conditions.containsValue(Condition.SHORT)) {
      return false;
    }
    long lacking =
        membership.voters().stream()
            .filter(voter -> conditions.get(voter) == Condition.SHORT)
            .count();
    return 2 * (lacking + (countsSelf ? 1 : 0)) >= membership.voters().size();
  }
}
