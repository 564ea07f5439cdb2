package io.balsa.raft.server;

import io.balsa.raft.model.MayGrow;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** What {@link RaftAdmin#restoreGroup(String, Restore)} restores, and what it may give up. Immutable. */
public final class Restore {
  final Instant moment;
  final String timeline;
  final boolean replaces;
  final boolean acceptsLoss;

  /**
   * What a restored group contains.
   *
   * @param isComplete whether the group is known to have every command that was acknowledged up to the requested moment. If not,
   *     commands after {@code archivedUntil} may be missing
   * @param archivedUntil the time up to which the archive was replayed; empty if a host of an earlier release has accepted the request
   */
  @MayGrow
  public record Result(boolean isComplete, Optional<Instant> archivedUntil) {
    String describe(String group) {
      return "restored "
          + group
          + archivedUntil.map(time -> " to its state of " + time).orElse("")
          + (isComplete ? "" : ", where its archive ends. Any later commands are lost");
    }
  }

  private Restore(Instant moment, String timeline, boolean replaces, boolean acceptsLoss) {
    this.moment = Objects.requireNonNull(moment);
    this.timeline = Objects.requireNonNull(timeline);
    this.replaces = replaces;
    this.acceptsLoss = acceptsLoss;
  }

  /** @param moment the last moment whose commands are restored; {@link Instant#MAX} for all */
  public static Restore to(Instant moment) {
    return new Restore(moment, "", false, false);
  }

  /**
   * Replaces the group if it exists, which <b>undoes its commands after the moment</b>. The group serves until its replacement is
   * built, and is then deleted.
   */
  public Restore replacing() {
    return new Restore(moment, timeline, true, acceptsLoss);
  }

  /** Goes on although the archive ends before the moment, and <b>lacks acknowledged commands</b>, or may lack some. */
  public Restore acceptingLoss() {
    return new Restore(moment, timeline, replaces, true);
  }

  /**
   * Chooses among several timelines that contain the moment. Each recovery and restore begins a timeline, and the former one
   * continues if its group is undeleted, or still runs on lost hosts.
   *
   * @param id from the message of a refusal; empty for the only timeline that contains the moment
   */
  public Restore fromTimeline(String id) {
    return new Restore(moment, id, replaces, acceptsLoss);
  }
}
