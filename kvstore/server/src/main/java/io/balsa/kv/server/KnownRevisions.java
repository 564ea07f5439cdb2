package io.balsa.kv.server;

import io.balsa.kv.model.FirstRevision;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.Replacement;
import io.balsa.kv.snapshot.StateSource;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a restore knows about the histories that it abandons, so that the {@link FirstRevision} of the new one needn't rely on the clock.
 * Immutable.
 *
 * @param coversLatest whether the evidence includes the cluster that has served last, which a snapshot alone may predate
 * @param writtenMillis when the source was last written; 0 if that is unknown
 */
record KnownRevisions(long highest, boolean coversLatest, long writtenMillis) {
  private static final Logger log = LoggerFactory.getLogger(KnownRevisions.class);

  /** Copying a file can shift its time by the offset of a time zone. */
  private static final Duration TOLERANCE = Duration.ofDays(1);

  /** @param given the operator's {@code --bump-revision}, or 0 */
  static KnownRevisions of(StateSource source, long given) throws IOException {
    return new KnownRevisions(
        Math.max(source.highestRevision(), given),
        given > 0 || source.knowsLaterHistories(),
        source.writtenMillis());
  }

  /**
   * Adds the data that a restore replaces, the data that earlier ones have set aside, and this machine's time. Only one member may
   * be restored with the result, because it differs among machines. Blocks.
   *
   * @param scratch a directory to create and delete
   */
  KnownRevisions withThisMachine(
      Disk disk, ServerConfig config, StateSource source, Path scratch, long nowMillis)
      throws IOException {
    List<Path> directories = new ArrayList<>(Replacement.listFormer(disk, config.dataDir()));
    boolean isSurvivor = source instanceof StoppedMemberState own && own.isIn(config.dataDir());
    if (!isSurvivor && DataDirectory.hasIdentity(disk, config.dataDir())) {
      directories.add(config.dataDir());
    }
    long known = Math.max(highest, FirstRevision.knownAt(nowMillis));
    boolean hasLatest = coversLatest || isSurvivor;
    for (Path directory : directories) {
      long found = read(disk, config, directory, scratch);
      known = Math.max(known, found);
      // A store at revision 1 may have been founded by emptied members.
      hasLatest |= found > 1 && directory.equals(config.dataDir());
    }
    return new KnownRevisions(known, hasLatest, writtenMillis);
  }

  /** Returns 0 for an unusable directory, which is often the reason for the restore. */
  private static long read(Disk disk, ServerConfig config, Path directory, Path scratch)
      throws IOException {
    StoppedMemberState data = new StoppedMemberState(disk, directory, Optional.empty());
    try {
      return data.readHighestRevision(scratch, config.state());
    } catch (IOException | StartupException | StorageException e) {
      log.debug("can't read the revision in {}: {}", directory, e.toString());
      return 0;
    } finally {
      disk.deleteAll(scratch);
    }
  }

  /**
   * Returns the revision above which the new history must begin.
   *
   * @throws RestoreException if only the clock bounds the abandoned histories, and it is provably wrong
   */
  long requireBound(long nowMillis) {
    boolean isBeforeSource = nowMillis + TOLERANCE.toMillis() < writtenMillis;
    if (coversLatest || (FirstRevision.isPlausible(nowMillis) && !isBeforeSource)) {
      return highest;
    }
    throw new RestoreException(
        ("this machine's clock shows %s, which is before %s. The new cluster takes its first revision from the clock, and could repeat"
                + " earlier ones. Nothing was changed. Set the clock, or name the highest revision that clients have seen with --bump-revision"
                + " (1 if the cluster was never restored)")
            .formatted(
                Instant.ofEpochMilli(nowMillis),
                isBeforeSource
                    ? "the source was written, at " + Instant.ofEpochMilli(writtenMillis)
                    : "this program was built"));
  }
}
