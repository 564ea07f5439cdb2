package io.balsa.examples.bench.measure;

import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Reads how many bytes all processes have written to a directory's disk, from Linux's statistics of block devices.
 * Per-process statistics aren't suitable: they count whole page-cache folios and can be sixteen times too high.
 */
public final class DiskCounter {
  private static final int SECTOR_BYTES = 512;
  private static final int SECTORS_WRITTEN = 6;

  private DiskCounter() {}

  /** Returns the bytes written since boot, after syncing pending writes; empty if the system doesn't report them. */
  public static OptionalLong writtenBytes(Path directory) {
    try {
      long device = ((Number) Files.getAttribute(directory, "unix:dev")).longValue();
      long major = (device >> 8 & 0xfff) | (device >> 32 & ~0xfffL);
      long minor = (device & 0xff) | (device >> 12 & ~0xffL);
      Path account = Path.of("/sys/dev/block", major + ":" + minor, "stat");
      if (!Files.exists(account)) {
        return OptionalLong.empty(); // an in-memory or remote file system
      }
      int failed = Await.result(new ProcessBuilder("sync").inheritIO().start()::waitFor);
      String[] counts = Files.readString(account).strip().split("\\s+", -1);
      return failed == 0
          ? OptionalLong.of(Long.parseLong(counts[SECTORS_WRITTEN]) * SECTOR_BYTES)
          : OptionalLong.empty();
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return OptionalLong.empty(); // The report omits the figure.
    }
  }
}
