package io.balsa.raft.protocol.replication;

import static io.balsa.raft.message.Message.HeartbeatResponse.NO_VERSION;

import io.balsa.raft.invariant.Invariant;
import io.balsa.raft.model.EntryId;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * A leader's view of one follower's log (paper §5.3).
 *
 * <pre>
 *            matched                    rejected, or unreachable
 *   PROBE ─────────────► REPLICATE ─────────────► PROBE
 *     │ required entries compacted  │
 *     ▼                             ▼
 *   SNAPSHOT ── sent, or failed ─► PROBE
 * </pre>
 *
 * <p>In PROBE, the last common entry is unknown. The leader sends one append at a time and waits for a response to this
 * append or to a heartbeat. In REPLICATE, the leader pipelines appends until the in-flight window is full. In SNAPSHOT,
 * the leader sends no appends. A follower that receives a snapshot from another node remains in PROBE.
 */
public final class Progress {
  /** The state of replication to the follower. */
  public enum Mode {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  private final Inflights inflights;
  private Mode mode = Mode.PROBE;

  /** The index up to which the follower's durable log matches the leader's log. Invariant: never decreases. */
  private long acknowledged;

  /** Acknowledgements below this index don't count for quorums; see {@link #trustFrom}. */
  private long trustedFrom;

  /** The next entry to send (Figure 2). Invariant: {@code > acknowledged}. */
  private long nextIndex;

  /** In PROBE: whether the leader must wait for a response before it sends another append. */
  private boolean probeSent;

  /** In PROBE: the size of the entries in the newest probe. */
  private long probeBytes;

  /** In PROBE: whether an append without entries has followed the newest probe, to check whether that was lost. */
  private boolean isProbeChecked;

  /**
   * In PROBE: the lowest index that a response to the newest probe can acknowledge. A response with a lower index
   * belongs to an earlier append.
   */
  private long probeAckMin;

  /** In PROBE: the last index of a snapshot that another node is sending to the follower; 0 if there is none. */
  private long incomingSnapshotIndex;

  /** Whether the follower needed a snapshot and hasn't caught up yet. */
  private boolean isRecovering;

  /** Whether the follower hasn't reported yet that it keeps up with applying entries, or has reported a lag. */
  private boolean isLagging = true;

  private long caughtUpAt;

  private long writeNanos;

  /** The highest commit index that the leader has sent to the follower in an append. */
  private long commitSent;

  /** The committed entry that the last heartbeat contained. The follower has acknowledged this entry. */
  private EntryId heartbeatCommit = EntryId.ZERO;

  /** The time of the last check for lost appends, if there was one. */
  private long appendsCheckedAt;

  private boolean hasCheckedAppends;

  private long lastContactAt;

  private boolean isUnreachable;

  /** The first contact after the follower was last unreachable. */
  private OptionalLong returnedAt = OptionalLong.empty();

  /** The version of the follower's state machine, once it has reported one. */
  private OptionalInt version = OptionalInt.empty();

  /** The id of the follower's data directory at its last acknowledgement that counts for quorums; 0 if there is none. */
  private long directory;

  /** @param now the time that counts as the first contact; the follower then has an election timeout to respond */
  public Progress(long nextIndex, InflightWindow window, long now) {
    this.nextIndex = nextIndex;
    this.probeAckMin = nextIndex;
    this.inflights = new Inflights(window);
    this.lastContactAt = now;
  }

  /**
   * Returns a new {@code Progress} for the same follower after it has lost its log. Keeps the time of the last
   * contact, because a voter with a blank disk is demoted only if it is silent.
   */
  public Progress restarted(long next) {
    Progress restarted = new Progress(next, inflights.window(), lastContactAt);
    restarted.trustedFrom = trustedFrom;
    restarted.returnedAt = returnedAt;
    restarted.isRecovering = isRecovering; // A delayed rejection can look like the loss (trap S7).
    return restarted;
  }

  public Mode mode() {
    return mode;
  }

  /**
   * Returns the match index that counts for quorums (Figure 2); 0 until the follower has acknowledged the index of {@link #trustFrom}.
   */
  public long matchIndex() {
    return acknowledged >= trustedFrom ? acknowledged : 0;
  }

  /** Returns the last acknowledged index, even if it doesn't count for quorums yet; see {@link #trustFrom}. */
  public long acknowledged() {
    return acknowledged;
  }

  /**
   * Ignores acknowledgements below {@code index}, the index of the membership entry that promotes or removes the
   * learner. Before the learner stored this entry, it may have lost its disk without the leader noticing (see
   * {@code BlankDiskGuard}).
   */
  public void trustFrom(long index) {
    trustedFrom = index;
    directory = 0;
    heartbeatCommit = EntryId.ZERO;
  }

  /** Records the id of the data directory from which an acknowledgement came, unless that is outdated or doesn't count for quorums. */
  public void onDirectory(long id, long acknowledgedIndex) {
    if (acknowledgedIndex >= Math.max(trustedFrom, acknowledged)) {
      directory = id;
    }
  }

  /** Returns the id of the follower's data directory at its last acknowledgement that counts for quorums; 0 if there is none. */
  public long directory() {
    return directory;
  }

  /** Returns whether the follower's acknowledgements don't count towards a quorum yet. */
  public boolean isUntrusted() {
    return acknowledged < trustedFrom;
  }

  public long nextIndex() {
    return nextIndex;
  }

  public long commitSent() {
    return commitSent;
  }

  public EntryId heartbeatCommit() {
    return heartbeatCommit;
  }

  public void setHeartbeatCommit(EntryId committed) {
    heartbeatCommit = committed;
  }

  public long incomingSnapshotIndex() {
    return incomingSnapshotIndex;
  }

  /** Returns whether the follower is recovering from a snapshot and still needs the entries after that snapshot. */
  public boolean isRecovering() {
    return isRecovering;
  }

  /** Returns whether the follower may be behind in applying entries, so that as the leader it would delay requests. */
  public boolean isLagging() {
    return isLagging || isRecovering;
  }

  /**
   * Records whether the follower has reported a lag in applying entries. A follower that awaits a snapshot also counts as
   * lagging, because it has yet to restore it.
   */
  public void onLagReported(boolean lagging, long now) {
    if (isLagging) {
      caughtUpAt = now;
    }
    isLagging = lagging || isRecovering;
  }

  /** Returns when the follower last stopped {@linkplain #isLagging lagging}. Meaningless while it lags. */
  public long caughtUpAt() {
    return caughtUpAt;
  }

  /** Returns how long the follower's disk needs for a write, according to its last heartbeat response. */
  public long writeNanos() {
    return writeNanos;
  }

  public void onWriteTimeReported(long nanos) {
    writeNanos = nanos;
  }

  public OptionalInt version() {
    return version;
  }

  public void onVersionReported(int reported) {
    if (reported > NO_VERSION) {
      version = OptionalInt.of(reported);
    }
  }

  public long lastContactAt() {
    return lastContactAt;
  }

  public void onContact(long now) {
    lastContactAt = now;
    if (isUnreachable) {
      isUnreachable = false;
      returnedAt = OptionalLong.of(now);
    }
  }

  /** Returns whether the follower was unreachable after this time, so that it may have restarted since. */
  public boolean wasUnreachableAfter(long time) {
    return isUnreachable || (returnedAt.isPresent() && returnedAt.getAsLong() - time > 0);
  }

  /** Returns whether the leader must wait for a response before it sends another append. */
  public boolean isPaused() {
    return switch (mode) {
      case PROBE -> probeSent;
      case REPLICATE -> inflights.isFull();
      case SNAPSHOT -> true;
    };
  }

  /** Records an append of the entries from {@code nextIndex} through {@code lastIndex}, if there are any. */
  public void onAppendSent(long lastIndex, long bytes, long commitIndex) {
    commitSent = Math.max(commitSent, commitIndex);
    if (mode == Mode.PROBE) {
      probeSent = true;
      probeAckMin = Math.min(lastIndex, nextIndex);
      probeBytes = bytes;
      isProbeChecked = false;
    } else if (lastIndex >= nextIndex) {
      inflights.add(lastIndex, bytes);
      nextIndex = lastIndex + 1;
    }
  }

  /** Records that the follower has acknowledged all entries through {@code index}. */
  public void onAccepted(long index) {
    boolean isMatched = index >= Math.max(acknowledged, probeAckMin);
    acknowledged = Math.max(acknowledged, index);
    nextIndex = Math.max(nextIndex, acknowledged + 1);
    inflights.freeThrough(acknowledged);
    if (isMatched && mode == Mode.PROBE) {
      mode = Mode.REPLICATE;
      incomingSnapshotIndex = 0;
      nextIndex = acknowledged + 1;
      inflights.clear();
    } else if (isProbeChecked && index == nextIndex - 1) {
      // Only the empty append after the probe has arrived, so the probe was lost.
      resumeProbing();
    }
  }

  /** Records that the follower lacks the entry at {@code prevIndex}. The logs may match up to {@code commonIndex}. */
  public void onRejected(long prevIndex, long commonIndex) {
    if (mode == Mode.REPLICATE && prevIndex > acknowledged) {
      probeFrom(acknowledged + 1);
    } else if (mode == Mode.PROBE && prevIndex == nextIndex - 1) {
      probeFrom(Math.max(acknowledged + 1, Math.min(prevIndex, commonIndex + 1)));
    } // a late response to an earlier append has no effect
  }

  /** Records the last index of the snapshot that the follower is receiving; 0 if there is none. */
  public void onSnapshotIncoming(long throughIndex) {
    incomingSnapshotIndex = mode == Mode.PROBE ? throughIndex : 0;
    isRecovering = isRecovering || incomingSnapshotIndex > 0;
  }

  /** Returns true at most once per interval, when a check for lost appends is due. */
  public boolean mayCheckAppends(long now, long intervalNanos) {
    boolean isDue = !hasCheckedAppends || now - appendsCheckedAt >= intervalNanos;
    if (isDue) {
      hasCheckedAppends = true;
      appendsCheckedAt = now;
    }
    return isDue;
  }

  /** Returns the size of the entries in a probe that awaits its response; 0 if there is none. */
  public long pendingProbeBytes() {
    return mode == Mode.PROBE && probeSent ? probeBytes : 0;
  }

  /** Records an append without entries after the pending probe. If only this append is acknowledged, the probe is repeated. */
  public void onProbeChecked() {
    isProbeChecked = true;
  }

  /** Permits another probe, because the previous one may have been lost. */
  public void resumeProbing() {
    probeSent = false;
  }

  /** Treats all appends in flight as lost, because the follower may have stopped. */
  public void onUnreachable() {
    isUnreachable = true;
    if (mode == Mode.REPLICATE) {
      probeFrom(acknowledged + 1);
    }
  }

  /** Resumes after the last acknowledged entry, because the entries in flight have been compacted. */
  public void onCompactedPast() {
    probeFrom(acknowledged + 1);
  }

  /** Stops appends until a snapshot has replaced the compacted entries that the follower needs. */
  public void awaitSnapshot() {
    mode = Mode.SNAPSHOT;
    isRecovering = true;
    inflights.clear();
  }

  /** Records that the follower lacks only a few entries, which ends its recovery from a snapshot. */
  public void onCaughtUp() {
    isRecovering = isRecovering && mode != Mode.REPLICATE;
  }

  public void onSnapshotSent(long index) {
    if (mode == Mode.SNAPSHOT) {
      probeFrom(Math.max(acknowledged, index) + 1);
    }
  }

  /** Switches to PROBE, but sends no append until the follower has responded again. */
  public void onSnapshotFailed() {
    if (mode == Mode.SNAPSHOT) {
      probeFrom(acknowledged + 1);
      probeSent = true;
    }
  }

  private void probeFrom(long index) {
    Invariant.check(
        index > acknowledged,
        "can't probe from %d: the follower has acknowledged entries through %d",
        index,
        acknowledged);
    mode = Mode.PROBE;
    nextIndex = index;
    probeAckMin = index;
    probeBytes = 0;
    isProbeChecked = false;
    probeSent = false;
    inflights.clear();
  }
}
