package io.balsa.kv.server;

import io.balsa.kv.members.BootstrapInfo;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.testkit.storage.RandomCases;
import io.balsa.raft.testkit.storage.RecoveryWorkload;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * I/O errors and power failures while a member writes its identity. Options:
 * {@code -Dcrash.cases=10000 -Dsim.first=1}.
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
          MemberIdentity next = SELF.with(kind);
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
}
