package io.balsa.kv.backup;

import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.command.FollowedAuth;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.StandbyPosition;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.history.EventFilter;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.model.Entry;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Turns a cluster's archived log (its timeline) into the commands of a standby cluster. Each command contains the net effect of
 * consecutive entries, so it may be repeated, delayed, or overlap with the commands of another follower process. Not thread-safe.
 */
public final class ArchiveFollower {
  private final ArchiveReplay replay;
  private final KvStateMachine source;
  private final StandbyPosition.Builder position;
  private final Consumer<FollowedChanges> standby;
  private final FollowedBatch events;

  /** The next command without its events. */
  private final FollowedChanges.Builder batch = FollowedChanges.newBuilder();

  /** The TTLs of the leases that the current entry has changed; empty for an ended lease. */
  private final Map<Long, Optional<Long>> entryLeases = new TreeMap<>();

  private final Map<Long, Optional<Long>> batchLeases = new TreeMap<>();
  private AuthState auth;
  private LimitsRow limits;
  private long lastProofMillis = -1;

  /**
   * Creates a follower, and replays the archived log through the last entry that the standby cluster already has. Blocks.
   *
   * @param commandBytes the size of a command, usually {@link FollowedBatch#BYTES}
   * @param standby must apply the commands in order. If it throws, this follower must not be used again
   */
  public ArchiveFollower(
      ArchiveReplay replay,
      StandbyPosition start,
      int commandBytes,
      Consumer<FollowedChanges> standby)
      throws IOException {
    replay.restore(Moment.index(start.getIndex()));
    if (replay.state().applied().hash() != start.getStateHash()) {
      throw new IOException(
          "the standby cluster has another history than the archive at "
              + replay
              + ": create it again with 'balsactl backup restore --standby'");
    }
    this.replay = replay;
    this.source = replay.state();
    this.standby = standby;
    this.events = new FollowedBatch(commandBytes, this::send);
    this.auth = source.auth();
    this.limits = source.limits().row();
    this.position = start.toBuilder().setTimeline(replay.timeline().id());
    position.setCompleteMillis(replay.position().timeMillis());
    batch.setAfterIndex(start.getIndex());
    source.addListener(
        new ApplyListener() {
          @Override
          public void onLeaseGranted(LeaseRecord lease, boolean replaces) {
            entryLeases.put(lease.id(), Optional.of(lease.grantedTtlSeconds()));
          }

          @Override
          public void onLeaseRevoked(long id) {
            entryLeases.put(id, Optional.empty());
          }
        });
  }

  /**
   * Sends the standby all that was archived since the last call. Blocks. May be repeated after an {@link IOException}.
   *
   * @param nowMillis the Unix time
   * @throws ArchiveException at a gap or a damaged object, after sending everything before it
   */
  public void poll(long nowMillis) throws IOException {
    long index = position.getIndex();
    long proven;
    try {
      proven = provenMillis();
      replay.checkForFork();
      replay.advance(Moment.LATEST, this::add);
    } catch (ArchiveException e) {
      events.send();
      throw e;
    }
    // Record when the standby was last caught up. An abandoned archive looks like an idle one, so
    // only a new entry or a new proof (the leader's periodic record that the archive is complete)
    // shows that the source is running. The proof that the first poll finds may be old.
    if (lastProofMillis < 0) {
      position.setCaughtUpMillis(
          Math.min(nowMillis, Math.max(proven, position.getCompleteMillis())));
    } else if (position.getIndex() > index || proven != lastProofMillis) {
      position.setCaughtUpMillis(nowMillis);
    }
    position.setCompleteMillis(Math.max(position.getCompleteMillis(), Math.min(nowMillis, proven)));
    lastProofMillis = proven;
    events.send();
  }

  private long provenMillis() throws IOException {
    try {
      return replay.timeline().head().provenMillis();
    } catch (ArchiveException e) {
      return Math.max(0, lastProofMillis); // The replay reports it, after the intact entries.
    }
  }

  /**
   * Adds the effects of an entry to the next command. They all become visible with that command, even if earlier commands have to
   * stage some of the events.
   */
  private void add(Entry entry, long revisionBefore) {
    source.events().forEach(revisionBefore + 1, replay.revision(), EventFilter.ALL, events::add);
    Optional<FollowedAuth> newAuth =
        source.auth() == auth ? Optional.empty() : Optional.of(source.auth().toFollowed());
    Optional<LimitsRow> newLimits =
        Optional.of(source.limits().row()).filter(now -> !now.equals(limits));
    events.reserve(
        (long) entryLeases.size() * FollowedBatch.LEASE_BYTES
            + newLimits.map(LimitsRow::getSerializedSize).orElse(0)
            + newAuth.map(FollowedAuth::getSerializedSize).orElse(0));
    events.commit();
    newAuth.ifPresent(batch::setAuth);
    auth = source.auth();
    newLimits.ifPresent(batch::setLimits);
    limits = source.limits().row();
    batchLeases.putAll(entryLeases);
    entryLeases.clear();
    batch.setCompacted(Math.max(0, source.events().compactedRevision()));
    position.setIndex(entry.index()).setCompleteMillis(entry.timeMillis());
    position.setStateHash(source.applied().hash()).setStoreVersion(source.applied().version());
  }

  private void send(FollowedChanges.Builder command) {
    batchLeases.forEach((id, ttl) ->
        ttl.ifPresentOrElse(
            seconds -> batch.addGrantedLeasesBuilder().setID(id).setTTL(seconds),
            () -> batch.addRevokedLeases(id)));
    standby.accept(command.mergeFrom(batch.build()).setPosition(position).build());
    batch.clear().setAfterIndex(position.getIndex());
    batchLeases.clear();
  }
}
