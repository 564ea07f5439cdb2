package io.balsa.kv.server;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.server.directory.RepairRecord;
import io.balsa.kv.server.directory.RepairRecord.PendingRepair;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import io.balsa.raft.testkit.disk.RandomCases;
import io.balsa.raft.testkit.disk.RecoveryWorkload;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * I/O errors and power failures while a member writes its identity and its repair record. Options:
 * {@code -Dcrash.cases=10000 -Dcrash.seed=1}.
 */
@Tag("slow")
final class MemberFilesTest {
  private static final Path DIRECTORY = Path.of("/member");
  private static final MemberIdentity SELF =
      new MemberIdentity(
          1, new MemberId(0xa), "n1", new BootstrapInfo(BootstrapInfo.Kind.FOUNDER, peers()));

  private static TreeMap<MemberId, List<String>> peers() {
    TreeMap<MemberId, List<String>> peers = new TreeMap<>();
    for (int i = 0; i < 20; i++) { // larger than a disk sector
      peers.put(new MemberId(0xa + i), List.of("http://host" + i + ":2380"));
    }
    return peers;
  }

  /** Forces a member into a new cluster. */
  private static final class ForcedMember extends RecoveryWorkload<MemberIdentity> {
    ForcedMember() {
      super(DIRECTORY, SELF);
    }

    @Override
    protected void run(Disk disk) throws Exception {
      try (DataDirectory directory = DataDirectory.open(disk, DIRECTORY, SELF, Optional.empty())) {
        for (BootstrapInfo.Kind kind :
            List.of(BootstrapInfo.Kind.FORCING, BootstrapInfo.Kind.FORCED)) {
          MemberIdentity next = SELF.asOnlyMember(2, kind);
          step(next, () -> directory.changeIdentity(next));
        }
      }
    }

    @Override
    protected MemberIdentity recover(Disk disk) {
      return start(disk);
    }
  }

  private static MemberIdentity start(Disk disk) {
    MemberIdentity owner = DataDirectory.findIdentity(disk, DIRECTORY).orElse(SELF);
    try (DataDirectory directory = DataDirectory.open(disk, DIRECTORY, owner, Optional.empty())) {
      return directory.identity();
    }
  }

  @Test
  void identityChangeIsAtomic() {
    RecoveryWorkload.failEachCall(ForcedMember::new);
    RecoveryWorkload.crashBeforeEachChange(ForcedMember::new, RandomCases.of("crash", 200));
  }

  /** The content of the repair record: the pending repair, and the number of repairs once it is complete. */
  private record RecordContent(Optional<PendingRepair> pending, long completedRepairs) {}

  /** Repairs a member twice. */
  private static final class RepairedMember extends RecoveryWorkload<RecordContent> {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    RepairedMember() {
      super(DIRECTORY, new RecordContent(Optional.empty(), 0));
    }

    @Override
    protected void run(Disk disk) throws Exception {
      start(disk);
      RepairRecord record = new RepairRecord(disk, DIRECTORY);
      for (int repair = 1; repair < 3; repair++) {
        PendingRepair pending =
            new PendingRepair(SELF.member(), new MemberId(repair), "damage ".repeat(80).strip());
        step(new RecordContent(Optional.of(pending), repair), () -> record.begin(pending));
        step(new RecordContent(Optional.empty(), repair), () -> record.complete(NOW));
      }
    }

    @Override
    protected RecordContent recover(Disk disk) {
      start(disk);
      // A copy, because the repair must still be pending at the next recovery.
      RepairRecord record = new RepairRecord(((MemoryDisk) disk).killProcess(), DIRECTORY);
      Optional<PendingRepair> pending = record.pendingRepair();
      record.complete(NOW);
      return new RecordContent(pending, record.repairsWithin(Duration.ZERO, NOW));
    }
  }

  @Test
  void repairRecordSurvivesCrashes() {
    RecoveryWorkload.failEachCall(RepairedMember::new);
    RecoveryWorkload.crashBeforeEachChange(RepairedMember::new, RandomCases.of("crash", 200));
  }
}
