package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.ArchiveReplay;
import io.balsa.kv.backup.ArchivedRevisions;
import io.balsa.kv.backup.Moment;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.server.config.ArchiveLocation;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Ownership;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.runtime.ThreadRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that select an archive, as a mixin or a group. What the methods open is closed when the command ends. */
public final class ArchiveOptions {

  private static final long PROGRESS_NANOS = 5_000_000_000L;

  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "The archive, as in the members' --balsa-backup-url (default: that setting).")
  private Optional<String> url = Optional.empty();

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "Key of an encrypted archive, as in --balsa-backup-key-file.")
  private Optional<Path> keyFile = Optional.empty();

  @Option(
      names = "--timeline",
      paramLabel = "ID",
      description = "Use only this timeline: see 'balsactl backup status'.")
  private Optional<String> timeline = Optional.empty();

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "Directory for a temporary copy of the database (default: TMPDIR or /tmp).")
  private Optional<Path> workDir = Optional.empty();

  private @Nullable Archive archive;
  private long reportedNanos = System.nanoTime();

  /** Returns whether {@code --from} is set. Otherwise, the archive is that of the member's settings. */
  public boolean isNamed() {
    return url.isPresent();
  }

  /** For a command that names these in its own way. */
  static ArchiveOptions of(String url, Optional<Path> keyFile, Optional<String> timeline) {
    ArchiveOptions options = new ArchiveOptions();
    options.url = Optional.of(url);
    options.keyFile = keyFile;
    options.timeline = timeline;
    return options;
  }

  Optional<Path> workDir() {
    return workDir;
  }

  public Archive open(CommandSpec command) {
    if (archive == null) {
      Invocation invocation = Invocation.of(command);
      String location =
          url.or(invocation::memberArchive)
              .orElseThrow(() ->
                  new CtlException(
                      CtlException.INVALID_ARGUMENTS,
                      "--from is required, or the member's ETCD_BALSA_BACKUP_URL or ETCD_CONFIG_FILE"));
      ThreadRuntime downloads = new ThreadRuntime();
      invocation.atEnd(downloads::close);
      archive =
          ArchiveLocation.open(location, keyFile.or(() -> invocation.keyFileOf(location)))
              .withReadAhead(downloads);
    }
    return archive;
  }

  /** Returns the archived history that {@code --timeline} names, or else the one that was current at the given moment. */
  public TimelineReader timeline(CommandSpec command, Moment moment) throws IOException {
    return timeline(command, moment, ArchivedRevisions::timelineAt);
  }

  private interface DefaultTimeline {
    TimelineReader at(Archive archive, Moment moment) throws IOException;
  }

  private TimelineReader timeline(CommandSpec command, Moment moment, DefaultTimeline unnamed)
      throws IOException {
    if (timeline.isPresent() && !open(command).timelineIds().contains(timeline.get())) {
      throw new IOException(
          "the archive has no timeline " + timeline.get() + ": see 'balsactl backup status'");
    }
    if (timeline.isEmpty() && moment.isIndex() && open(command).timelineIds().size() > 1) {
      throw new IOException("each timeline has its own indexes: also set --timeline");
    }
    try {
      return timeline.isPresent()
          ? open(command).read(timeline.get())
          : unnamed.at(open(command), moment);
    } catch (Ownership.AmbiguousException e) {
      throw new IOException(
          e.getMessage() + " with --timeline. 'balsactl backup status' shows their roles", e);
    }
  }

  /**
   * Returns the archived history that {@code --timeline} names, or else all histories except those of trial restores, the oldest
   * first.
   */
  public List<TimelineReader> timelines(CommandSpec command) throws IOException {
    List<TimelineReader> all = timeline.isEmpty() ? open(command).readAll() : List.of();
    return all.isEmpty() ? List.of(timeline(command, Moment.LATEST)) : all;
  }

  boolean namesTimeline() {
    return timeline.isPresent();
  }

  /** Returns whether {@code --timeline} is unset or names this id. */
  boolean includes(String id) {
    return timeline.orElse(id).equals(id);
  }

  /**
   * Returns whether the timeline that {@code --timeline} names, or else the archive's owner, has its cluster's recent data. Prints
   * the reason if not.
   */
  boolean checkHealth(CommandSpec command) {
    Optional<String> complaint;
    try {
      complaint =
          timeline.isPresent()
              ? ArchiveHealth.complaint(open(command).read(timeline.get()))
              : complaintAboutOwner(open(command));
    } catch (IOException e) {
      complaint = Optional.of("a restore would fail: " + e.getMessage());
    }
    complaint.ifPresent(command.commandLine().getErr()::println);
    return complaint.isEmpty();
  }

  /** A timeline that waits to become the owner may be a rehearsal's, so it doesn't show that the backup works. */
  private static Optional<String> complaintAboutOwner(Archive archive) throws IOException {
    Optional<String> successor = archive.ownership().successor();
    if (successor.isEmpty()) {
      return ArchiveHealth.complaint(archive.readLatest());
    }
    return Optional.of(
        ("the new timeline %1$s isn't the owner yet. After a restore or a promotion, that is expected for up to three minutes:"
                + " check again then. Meanwhile, a restore of it needs --timeline=%1$s. If its cluster is a rehearsal, stop it,"
                + " and check production's backup with 'balsactl doctor'")
            .formatted(successor.get()));
  }

  /**
   * Like {@link #timeline}, for the cluster whose archived history has this id. Earlier histories count as this cluster's past
   * only if the cluster owns the archive.
   */
  public TimelineReader timelineOf(CommandSpec command, String id, Moment moment)
      throws IOException {
    return timeline.isPresent() || open(command).ownership().role(id) == Ownership.Role.OWNER
        ? timeline(command, moment, ArchivedRevisions::latestTimelineAt)
        : open(command).read(id);
  }

  /** Returns a replay that applies the archived history to a new temporary state machine. */
  public ArchiveReplay replay(CommandSpec command, TimelineReader source) throws IOException {
    return new ArchiveReplay(source, scratchState(command), position -> {});
  }

  public KvStateMachine scratchState(CommandSpec command) throws IOException {
    Invocation invocation = Invocation.of(command);
    Path parent = workDir.isPresent() ? workDir.get() : invocation.temporaryDirectory();
    KvStateMachine state =
        KvStateMachine.open(invocation.scratchDirectory(parent), JvmHeap.stateOfTool());
    invocation.atEnd(state::close);
    return state;
  }

  /** Returns a function that prints the position of a replay every few seconds. */
  Consumer<LogPoint> progress(CommandSpec command) {
    return position -> {
      if (System.nanoTime() - reportedNanos >= PROGRESS_NANOS) {
        reportedNanos = System.nanoTime();
        command.commandLine().getErr().println("still replaying, now at " + time(position));
      }
    };
  }

  static String time(LogPoint point) {
    return Instant.ofEpochMilli(point.timeMillis()).toString();
  }
}
