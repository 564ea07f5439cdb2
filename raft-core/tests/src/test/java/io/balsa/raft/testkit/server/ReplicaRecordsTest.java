package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.stored.ReplicaRecord;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReplicaRecordsTest {
  private static final Path FILE = Servers.DATA.resolve("replicas/7");
  private static final Damage OUTVOTED = new Damage(Damage.Kind.OUTVOTED, "by n1");

  private final MemoryDisk disk = new MemoryDisk();

  @BeforeEach
  void storeReplica() throws IOException {
    disk.createDirectories(Servers.DATA);
    open(disk).markRunning(7, "a");
  }

  private static ReplicaRecords open(Disk disk) throws IOException {
    return ReplicaRecords.open(disk, Servers.DATA);
  }

  private static ReplicaRecord read(Disk disk) throws IOException {
    return ReplicaRecords.read(disk, Servers.DATA).of(7).orElseThrow();
  }

  @Test
  void rollbackKeepsItsKindAcrossARestart() throws IOException {
    open(disk).markDamaged(7, Damage.of(new DataCorruptionException.RolledBack("ends at 15")));

    assertThatThrownBy(() -> open(disk).requireUndamaged(7))
        .isInstanceOf(DataCorruptionException.RolledBack.class)
        .hasMessageStartingWith("ends at 15");
  }

  @Test
  void recordChangesOnAFullDisk() throws IOException {
    ReplicaRecords records =
        ReplicaRecords.read(
            new InterceptedDisk(disk) {
              @Override
              protected boolean intercept(Call call) throws IOException {
                if (call == Call.CREATE || call == Call.EXTEND) {
                  throw new IOException("No space left on device");
                }
                return false;
              }
            },
            Servers.DATA);

    records.markDamaged(7, new Damage(Damage.Kind.OUTVOTED, "é".repeat(5000)));
    records.markDeleted(7, "a");

    assertThat(read(disk).isDeleted()).isTrue();
    assertThat(read(disk).damage().orElseThrow().text()).matches("é{500,}");
  }

  @Test
  void powerFailureLeavesTheOldOrTheNewRecord() throws IOException {
    ReplicaRecord before = read(disk);
    ReplicaRecords records = open(disk);
    SplittableRandom random = new SplittableRandom(1);
    List<MemoryDisk> crashes = new ArrayList<>();
    disk.beforeEachChange(() -> {
      for (int i = 0; i < 20; i++) {
        crashes.add(disk.losePower(random));
      }
    });

    records.markDamaged(7, OUTVOTED);

    assertThat(read(disk.losePower(random)).damage()).contains(OUTVOTED);
    for (MemoryDisk crashed : crashes) {
      assertThat(read(crashed)).isIn(before, read(disk));
    }
  }

  @Test
  void recordsThatAStartFindsAfterAKillSurviveAPowerFailure() throws IOException {
    ReplicaRecords records = open(disk);
    List<MemoryDisk> kills = new ArrayList<>();
    disk.beforeEachChange(() -> kills.add(disk.killProcess()));
    records.markDeleted(7, "a");
    records.markRunning(8, "b");

    SplittableRandom random = new SplittableRandom(1);
    for (MemoryDisk killed : kills) {
      ReplicaRecords found = open(killed);
      for (int i = 0; i < 10; i++) {
        assertThat(ReplicaRecords.read(killed.losePower(random), Servers.DATA).running())
            .isEqualTo(found.running());
      }
    }
  }

  @Test
  void flippedBitDoesNotBringBackAnEarlierRecord() throws IOException {
    open(disk).markDamaged(7, OUTVOTED);
    byte[] intact = disk.content(FILE);

    for (int offset : List.of(20, intact.length / 2 + 20)) {
      byte[] flipped = intact.clone();
      flipped[offset] ^= 1;
      disk.replace(FILE, flipped);
      assertThat(read(disk).damage()).contains(OUTVOTED);
    }
  }

  @Test
  void replicaWithAnUnreadableRecordCountsAsDamaged() throws IOException {
    disk.replace(FILE, new byte[10]);

    assertThatThrownBy(() -> open(disk).requireUndamaged(7))
        .isInstanceOf(DataCorruptionException.class);
  }

  @Test
  void operatorAcceptsTheStateOnce() throws IOException {
    open(disk).markDamaged(7, OUTVOTED);
    assertThatThrownBy(() -> open(disk).requireUndamaged(7))
        .isInstanceOf(DataCorruptionException.Outvoted.class)
        .hasMessageContaining("create the empty file /data/replicas/7.accept");
    disk.replace(Servers.DATA.resolve("replicas"), "7.accept", new byte[0]);

    open(disk).requireUndamaged(7);

    open(disk).markDamaged(7, OUTVOTED);
    assertThat(open(disk).damaged()).containsKey(7L);
  }
}
