package io.balsa.raft.model;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports data that another version of Balsa has written in a format that this version doesn't read. This isn't damage, so
 * nothing repairs or replaces the data. The message names both formats, and says how to keep the data.
 */
public final class UnsupportedFormatException extends StorageException {
  private static final long serialVersionUID = 1L;

  private static final String IMPORT =
      "Nothing was written. To keep the data, export each group's state with the version that wrote it,"
          + " and import it with this one: see docs/library/importing.md";
  private static final String UPGRADE =
      "Nothing was written. Use the version that wrote it, or a newer one";

  private final String data;
  private final Origin origin;
  private final String found;
  private final String supported;

  /** The version of Balsa that wrote the data, compared with this one. */
  public enum Origin {
    OLDER,
    NEWER
  }

  /** @param data the subject of the message, such as a file */
  @Internal
  public UnsupportedFormatException(String data, Origin origin, String found, String supported) {
    this(data, origin, found, supported, origin == Origin.OLDER ? IMPORT : UPGRADE);
  }

  private UnsupportedFormatException(
      String data, Origin origin, String found, String supported, String advice) {
    super(
        "%s has %s, written by %s version of Balsa; this version reads only %s. %s"
            .formatted(
                data, found, origin == Origin.OLDER ? "an older" : "a newer", supported, advice));
    this.data = data;
    this.origin = origin;
    this.found = found;
    this.supported = supported;
  }

  /**
   * Throws this exception unless a numbered format is the supported one.
   *
   * @param stamp what the numbers count, such as {@code format}
   */
  @Internal
  public static void check(String data, String stamp, int found, int supported) {
    if (found != supported) {
      throw new UnsupportedFormatException(
          data,
          found < supported ? Origin.OLDER : Origin.NEWER,
          stamp + " " + found,
          stamp + " " + supported);
    }
  }

  /** Returns the first {@code UnsupportedFormatException} among the failure and its causes. */
  @SuppressWarnings("exports") // applications don't need @Nullable at run time
  public static Optional<UnsupportedFormatException> findIn(@Nullable Throwable failure) {
    for (Throwable at = failure; at != null; at = at.getCause()) {
      if (at instanceof UnsupportedFormatException refusal) {
        return Optional.of(refusal);
      }
    }
    return Optional.empty();
  }

  /** Returns the same refusal with other advice, for a product that has its own way to keep the data. */
  @Internal
  public UnsupportedFormatException withAdvice(String advice) {
    return new UnsupportedFormatException(data, origin, found, supported, advice);
  }

  public Origin origin() {
    return origin;
  }
}
