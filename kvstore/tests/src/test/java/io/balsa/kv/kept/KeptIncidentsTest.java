package io.balsa.kv.kept;

import static io.balsa.kv.kept.ThreeHosts.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.kept.ThreeHosts.Counter;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.OfflineLog;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.FormerReplica;
import io.balsa.raft.server.former.FormerData;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that this build continues a cluster of each release, and knows what its hosts have recorded about an {@link Incident}. */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
@Tag("slow")
final class KeptIncidentsTest {
  private final Kept kept;
  @TempDir private Path dir;

  KeptIncidentsTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked(
        "incidents",
        scratch,
        (kept, unused) -> {
          for (Incident incident : Incident.values()) {
            incident.record(kept, scratch);
          }
        });
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("incidents");
  }

  private ThreeHosts unzip(Incident incident) throws IOException {
    return new ThreeHosts(kept.unzip(incident.fileName(), dir), 1000, incident);
  }

  @ParameterizedTest
  @EnumSource
  void clusterBecomesHealthyAndLosesNothing(Incident incident) throws IOException {
    try (ThreeHosts hosts = unzip(incident)) {
      hosts.start("a", "b", "c");
      hosts.awaitReady();
      assertThat(hosts.counter().add(4)).isEqualTo(Incident.TOTAL + 4);
      hosts.awaitComparison();
      for (String name : List.of("a", "b", "c")) {
        assertThat(hosts.server(name).unhealthyGroups()).as(name).isEmpty();
      }
      if (incident.isOutvoted()) {
        String id = kept.read(incident.fileName() + "-group").get(0);
        List<Path> former = hosts.filesOfC("superseded/g" + id + "-outvoted-\\d+");
        assertThat(former).hasSize(1);
        assertThat(totalOf(former.get(0))).isEqualTo(Incident.TOTAL + Incident.LOST);
        ThreeHosts.Total total = new ThreeHosts.Total(() -> 0);
        FormerReplica.open(
                hosts.filesOfC("").getFirst(),
                String.valueOf(former.get(0).getFileName()),
                ReplicatedObject.hosting(Counter.class, () -> total))
            .close();
        assertThat(total.total()).isEqualTo(Incident.TOTAL + Incident.LOST);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "DAMAGED_AND_REPAIRED, DAMAGED",
    "LOG_REPAIRED, DAMAGED_LOG",
    "OUTVOTED_AND_REPAIRED, OUTVOTED"
  })
  void formerDataIsListedAlikeBeforeAndAfterTheFirstStart(Incident incident, Reason reason)
      throws IOException {
    try (ThreeHosts hosts = unzip(incident)) {
      Path directory = hosts.filesOfC("").getFirst();
      List<FormerData> before = FormerReplica.list(directory);

      hosts.start("c");

      assertThat(before)
          .isNotEmpty()
          .allMatch(data -> data.reason() == reason && data.sizeBytes() > 0);
      assertThat(before.stream().map(FormerData::group))
          .contains(reason == Reason.DAMAGED_LOG ? Optional.empty() : Optional.of(GROUP));
      assertThat(hosts.server("c").formerData()).isEqualTo(before);
      assertThat(hosts.filesOfC("superseded/[^/]+")).hasSameSizeAs(before);
      assertThat(hosts.filesOfC("log\\..*")).isEmpty();
    }
  }

  /** Without the others, only the files of c can tell it what has happened. */
  @ParameterizedTest
  @EnumSource
  void hostRemembersWhetherItsReplicaIsUnusable(Incident incident) throws IOException {
    try (ThreeHosts hosts = unzip(incident)) {
      hosts.start("c");
      hosts.runtime.advance(Duration.ofSeconds(2));
      String problem = hosts.server("c").unhealthyGroups().getOrDefault(GROUP, "");
      switch (incident) {
        case DIVERGED, DIVERGED_ON_FULL_DISK -> assertThat(problem).contains("diverged");
        case DAMAGED -> assertThat(problem).contains("damaged");
        case OUTVOTED, OUTVOTED_ON_FULL_DISK -> assertThat(problem).contains("outvoted:");
        case NONE, WITNESS, DAMAGED_AND_REPAIRED, LOG_REPAIRED, OUTVOTED_AND_REPAIRED ->
            assertThat(problem).doesNotContain("diverged", "damaged", "outvoted");
      }
    }
  }

  @Test
  void witnessDoesNotBecomeADataHost() throws IOException {
    Path files = kept.unzip(Incident.WITNESS.fileName(), dir);
    try (ThreeHosts hosts = new ThreeHosts(files, 1000, Incident.NONE)) {
      assertThatThrownBy(() -> hosts.start("c"))
          .isInstanceOf(InvalidConfigException.class)
          .hasMessageContaining("witness");
    }
  }

  /** The recorded verdicts must still be understood, because only they show that all replicas have changed. */
  @Test
  void replayIsComparedWithTheRecordedDigests() throws IOException {
    try (ThreeHosts hosts = unzip(Incident.NONE)) {
      hosts.faulty.addAll(List.of("a", "b", "c"));
      hosts.start("a", "b", "c");
      hosts.awaitComparison();
      assertThat(hosts.admin().status().problems())
          .anyMatch(problem -> problem.contains("diverged"));
    }
  }

  /** Reads a former replica with the program that the guide of release 0.1 shows. */
  private long totalOf(Path former) throws IOException {
    Path copy = dir.resolve("copy");
    Trees.copy(former, copy);
    NodeId self = NodeId.of("c");
    GroupId group;
    try (var log = FileLogStore.at(copy.resolve("log"));
        var snapshots = FileSnapshotStore.at(copy.resolve("snapshots"))) {
      group = log.groups().firstKey();
      OfflineLog.makeOnlyVoter(log, snapshots, group, self, Optional.empty(), Membership::data);
    }
    ThreeHosts.Total total = new ThreeHosts.Total(() -> 0);
    var machine = ReplicatedObject.hosting(Counter.class, () -> total).apply(copy.resolve("state"));
    try (RaftHost host =
        RaftHost.builder(self)
            .transport(new MemoryNetwork().transport(self))
            .logStore(FileLogStore.at(copy.resolve("log")))
            .snapshotStore(FileSnapshotStore.at(copy.resolve("snapshots")))
            .start()) {
      RaftNode<?> node =
          host.openGroup(
              group, SessionStateMachine.of(machine, ResultCodec.BYTES), Membership.NONE);
      node.awaitLeader(Application.PATIENCE);
      return node.query(ReadMode.LINEARIZABLE, total::total).join();
    }
  }
}
