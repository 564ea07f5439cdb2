package io.balsa.kv.backup;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import java.util.Optional;
import java.util.function.Function;

/**
 * The settings of the continuous archive.
 *
 * @param url the location, {@link #OFF}, or empty if the flag is missing
 * @param archive present if the URL is a location
 * @param locations opens the archive of any URL, without a key
 * @param onArchived tells the archive that the cluster has written to its location before; doesn't block
 */
public record BackupConfig(
    String url,
    Optional<Archive> archive,
    ArchiverConfig archiver,
    Function<String, Archive> locations,
    Runnable onArchived) {
  /** The value of the URL by which an operator states that the cluster has stopped archiving on purpose. */
  public static final String OFF = "off";
}
