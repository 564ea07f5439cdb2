package io.balsa.kv.server.directory;

import io.balsa.kv.proto.admin.ProcessObservation;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the former data in a directory, and adds to the observations of a process whether the folders of repairs still exist. For one
 * thread; blocks.
 */
public final class KeptData implements Supplier<ProcessObservation> {
  private static final Logger log = LoggerFactory.getLogger(KeptData.class);

  private final DataDirectory directory;
  private final Supplier<ProcessObservation> process;

  /** Repairs precede the start, so a member that has no such folders needn't look again. */
  private final boolean existedAtStart;

  public KeptData(DataDirectory directory, Supplier<ProcessObservation> process) {
    this.directory = directory;
    this.process = process;
    List<Path> folders = directory.keptData();
    this.existedAtStart = !folders.isEmpty();
    if (existedAtStart) {
      log.warn(
          "a repair has kept former data in {}. If the cluster lacks writes, rescue them from there; otherwise delete"
              + " these folders. See 'Rescue writes from the kept folders' in docs/store/replace-member.md",
          folders);
    }
    List<Path> former = directory.formerData();
    if (!former.isEmpty()) {
      log.info(
          "a restore has kept the former data in {}. Delete it when you no longer need it", former);
    }
  }

  @Override
  public ProcessObservation get() {
    return process.get().toBuilder()
        .setKeepsFormerData(existedAtStart && !directory.keptData().isEmpty())
        .build();
  }
}
