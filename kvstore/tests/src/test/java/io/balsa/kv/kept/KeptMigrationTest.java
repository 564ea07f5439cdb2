package io.balsa.kv.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.stored.DirectoryFormat;
import io.balsa.raft.server.stored.ReplicaRecord;
import io.balsa.raft.server.stored.ReplicaRecords;
import io.balsa.raft.testkit.disk.MemoryDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Migrates the marker files of a server's directory in format 1 to records, with a crash before each change. */
final class KeptMigrationTest {
  private static final Path ROOT = Path.of("/data");
  private static final String MARKERS = "kind|(groups|deleted|damaged|diverged)/[^/]+";

  @TempDir private Path dir;

  @ParameterizedTest
  @EnumSource
  void recordedIncidentSurvivesEachCrash(Incident incident) throws IOException {
    Kept first = Kept.ofAllReleases("incidents").getFirst();
    Path host = first.unzip(incident.fileName(), dir).resolve("c");
    long group = Long.parseLong(first.read(incident.fileName() + "-group").getFirst());
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(host)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        if (host.relativize(file).toString().matches(MARKERS)) {
          files.put(host.relativize(file).toString(), Files.readString(file));
        }
      }
    }

    ReplicaRecord record = migrateWithCrashes(files).of(group).orElseThrow();

    assertThat(record.name()).isEqualTo(ThreeHosts.GROUP);
    assertThat(record.isDeleted()).isFalse();
    assertThat(record.isOutvoted())
        .isEqualTo(incident == Incident.OUTVOTED || incident == Incident.OUTVOTED_ON_FULL_DISK);
    assertThat(record.damage().isPresent())
        .isEqualTo(record.isOutvoted() || incident == Incident.DAMAGED);
    assertThat(record.divergence().isPresent()).isEqualTo(incident.name().startsWith("DIVERGED"));
  }

  @Test
  void rareMarkerFilesSurviveEachCrash() throws IOException {
    ReplicaRecords records =
        migrateWithCrashes(
            Map.of(
                "kind", "data host",
                "groups/1", "interrupted",
                "deleted/1", "interrupted",
                "deleted/2.diverged.outvoted", "flagged",
                "damaged/2", "a checksum is wrong",
                "damaged/0", "outvoted: by n1",
                "damaged/3", "its name is lost",
                "groups/4", "in-service",
                "diverged/4", "Bank has computed other results or events than its group",
                "groups/5.tmp", "unfinished"));

    assertThat(records.running()).isEqualTo(Map.of(1L, "interrupted", 4L, "in-service"));
    assertThat(records.deleted()).isEqualTo(Map.of(2L, "flagged", 3L, "g3"));
    assertThat(records.of(0).flatMap(ReplicaRecord::damage))
        .contains(new Damage(Damage.Kind.OUTVOTED, "outvoted: by n1"));
    assertThat(records.of(2).orElseThrow().isOutvoted()).isTrue();
    assertThat(records.damaged()).containsOnlyKeys(2L, 3L);
    assertThat(records.diverged()).containsOnlyKeys(2L, 4L);
    assertThat(records.of(4).flatMap(ReplicaRecord::divergence).map(Finding::kind))
        .contains(Finding.Kind.RESULTS_IN_SERVICE);
  }

  @Test
  void changesOfTheFormerReleaseAfterAnInterruptedMigrationCount() throws IOException {
    MemoryDisk disk = diskWith(Map.of("kind", "data host", "groups/1", "moved"));
    List<MemoryDisk> crashes = new ArrayList<>();
    disk.beforeEachChange(() -> crashes.add(disk.killProcess()));
    new DirectoryFormat(disk, ROOT).upgrade("c", false);
    MemoryDisk interrupted =
        crashes.stream()
            .filter(it -> it.exists(ROOT.resolve("replicas/1")))
            .findFirst()
            .orElseThrow();
    interrupted.remove(ROOT.resolve("groups/1"));

    new DirectoryFormat(interrupted, ROOT).upgrade("c", false);

    assertThat(ReplicaRecords.read(interrupted, ROOT).stored()).isEmpty();
  }

  @Test
  void directoryOfALaterFormatIsRefused() throws IOException {
    MemoryDisk disk = diskWith(Map.of("version", "3\n"));

    assertThatThrownBy(new DirectoryFormat(disk, ROOT)::requireSupported)
        .isInstanceOf(UnsupportedFormatException.class)
        .hasMessageContainingAll("format 3", "format 2");
  }

  /** Returns the migrated records, after checking that each crash leads to the same ones. */
  private static ReplicaRecords migrateWithCrashes(Map<String, String> files) throws IOException {
    boolean isWitness = Objects.equals(files.get("kind"), "witness");
    MemoryDisk disk = diskWith(files);
    SplittableRandom random = new SplittableRandom(1);
    List<MemoryDisk> crashes = new ArrayList<>();
    disk.beforeEachChange(() -> {
      crashes.add(disk.killProcess());
      Stream.generate(() -> disk.losePower(random)).limit(3).forEach(crashes::add);
    });
    new DirectoryFormat(disk, ROOT).upgrade("c", isWitness);
    ReplicaRecords expected = ReplicaRecords.read(disk, ROOT);
    assertThat(crashes).hasSizeGreaterThan(40);
    for (MemoryDisk crashed : crashes) {
      Map<String, String> left = markersOn(crashed);
      // The former release compares the kind if it finds any marker file of a group.
      boolean isRefused =
          !Objects.equals(left.get("kind"), files.get("kind"))
              && left.keySet().stream()
                  .anyMatch(name -> name.matches("(groups|deleted)/.*(?<!tmp)"));
      assertThat(isRefused || left.equals(files)).as("refused or unchanged: %s", left).isTrue();

      new DirectoryFormat(crashed, ROOT).upgrade("c", isWitness);

      ReplicaRecords records = ReplicaRecords.read(crashed, ROOT);
      assertThat(records.stored()).isEqualTo(expected.stored());
      Stream.concat(Stream.of(0L), expected.stored().keySet().stream())
          .forEach(group -> assertThat(records.of(group)).isEqualTo(expected.of(group)));
      assertThat(markersOn(crashed)).containsOnlyKeys("kind", "groups/999999999999999999");
    }
    return expected;
  }

  private static MemoryDisk diskWith(Map<String, String> files) throws IOException {
    MemoryDisk disk = new MemoryDisk();
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path path = ROOT.resolve(file.getKey());
      Path parent = Objects.requireNonNull(path.getParent());
      disk.createDirectories(parent);
      disk.replace(parent, String.valueOf(path.getFileName()), file.getValue().getBytes(UTF_8));
    }
    return disk;
  }

  private static Map<String, String> markersOn(MemoryDisk disk) throws IOException {
    Map<String, String> markers = new TreeMap<>();
    for (Path file : disk.files()) {
      String name = ROOT.relativize(file).toString();
      if (name.matches(MARKERS)) {
        markers.put(name, new String(disk.content(file), UTF_8));
      }
    }
    return markers;
  }
}
