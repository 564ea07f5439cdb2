package io.balsa.raft.storage.rocksdb.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.testkit.storage.RandomCases;
import io.balsa.raft.testkit.storage.RecoveryWorkload;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the format file and the {@link WriteMark}, which record whether the database may be created and which write it must
 * contain. Injects an I/O error into each call, and a power failure before each change. Options: {@code -Dcrash.cases=10000
 * -Dsim.first=1}.
 */
@Tag("slow")
final class SmallFilesTest {
  private static final Path DIRECTORY = Path.of("/member/log");

  /** Creates a log directory. The recovered value tells whether the database must exist. */
  private static final class Creation extends RecoveryWorkload<Boolean> {
    Creation() {
      super(DIRECTORY, false);
    }

    @Override
    protected void run(Disk disk) throws Exception {
      LogDirectory directory = new LogDirectory(disk, DIRECTORY);
      assertThat(directory.isNew()).isTrue();
      step(true, directory::created);
      assertThat(new LogDirectory(disk, DIRECTORY).isNew()).isFalse();
    }

    @Override
    protected Boolean recover(Disk disk) {
      return !new LogDirectory(disk, DIRECTORY).isNew();
    }
  }

  @Test
  void createdLogIsNeverMistakenForNewOne() {
    RecoveryWorkload.failEachCall(Creation::new);
    RecoveryWorkload.crashBeforeEachChange(Creation::new, RandomCases.of("crash", 300));
  }

  /** Starts and cleanly stops a store several times. The recovered value is the sequence number in its {@link WriteMark}. */
  private static final class Marks extends RecoveryWorkload<Long> {
    Marks() {
      super(DIRECTORY, 0L);
    }

    @Override
    protected void run(Disk disk) throws Exception {
      for (long sequence = 5; sequence < 8; sequence++) {
        LogDirectory directory = new LogDirectory(disk, DIRECTORY);
        boolean create = directory.isNew();
        long last = sequence;
        try (WriteMark mark = WriteMark.in(disk, DIRECTORY)) {
          mark.check(last);
          step(
              last,
              () -> {
                mark.write(last);
                if (create) {
                  directory.created();
                }
                mark.keep();
              });
        }
      }
    }

    @Override
    protected Long recover(Disk disk) throws Exception {
      long sequence = 0;
      while (isRefused(disk, sequence)) {
        sequence++;
      }
      if (sequence > 0) {
        stopAnother(disk, sequence);
      }
      return sequence;
    }

    /**
     * Simulates another start and clean stop without new writes. Until this stop, the recovered sequence number may be only in
     * the page cache.
     */
    private static void stopAnother(Disk disk, long last) {
      LogDirectory directory = new LogDirectory(disk, DIRECTORY);
      if (directory.isNew()) {
        directory.created();
      }
      try (WriteMark mark = WriteMark.in(disk, DIRECTORY)) {
        mark.check(last);
        mark.write(last);
        mark.keep();
      }
    }

    private static boolean isRefused(Disk disk, long sequence) {
      try (WriteMark mark = WriteMark.in(disk, DIRECTORY)) {
        mark.check(sequence);
        return false;
      } catch (DataCorruptionException e) {
        return true;
      }
    }
  }

  @Test
  void flushedMarkSurvivesUntilNextOne() {
    RecoveryWorkload.failEachCall(Marks::new);
    RecoveryWorkload.crashBeforeEachChange(Marks::new, RandomCases.of("crash", 300));
  }
}
