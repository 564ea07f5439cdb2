package io.balsa.raft.archive;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports an object that is damaged, missing or foreign. Other {@code IOException}s mean that the store has failed, or, if
 * their cause is an {@link io.balsa.raft.model.UnsupportedFormatException}, that another version of Balsa wrote the archive.
 */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String object;
  private final transient @Nullable LogPoint restorable;

  ArchiveException(String object, String problem) {
    this("archive object " + object + " " + problem, object, null);
  }

  private ArchiveException(String message, String object, @Nullable LogPoint restorable) {
    super(message);
    this.object = object;
    this.restorable = restorable;
  }

  /** Reports that the requested moment precedes the oldest snapshot. This doesn't mean that the archive is damaged. */
  static ArchiveException tooEarly(String object, String timeline, LogPoint oldest) {
    String message = "timeline %s doesn't reach back that far: its oldest snapshot is of %s";
    return new ArchiveException(message.formatted(timeline, oldest), object, null);
  }

  ArchiveException withRestorable(@Nullable LogPoint point) {
    String advice =
        point == null
            ? "; no earlier moment can be restored"
            : "; the latest moment before it that can be restored is " + point;
    return new ArchiveException(getMessage() + advice, object, point);
  }

  /** Returns the object's name. For a missing object, {@code *} stands for the part that is unknown. */
  public String object() {
    return object;
  }

  /** Returns the latest restorable moment before the damaged or missing object, if a restore has found one. */
  public Optional<LogPoint> restorable() {
    return Optional.ofNullable(restorable);
  }
}
