package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.kept.Application.Log;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.JobLeases;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.ReplicatedLocks;
import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.RefusedException;
import io.balsa.raft.spi.Transport;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that this build reads what each release has recorded of a {@link RaftServer}: its directory, its archive and its clients'
 * calls.
 */
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("releases")
@Tag("slow")
final class KeptLibraryTest {
  private final Application application = new Application(1000);
  private final ManualRuntime runtime = application.runtime;
  private final Kept kept;
  @TempDir private Path dir;

  KeptLibraryTest(Kept kept) {
    this.kept = kept;
  }

  @BeforeAll
  static void recordIfAsked(@TempDir Path scratch) throws Exception {
    Kept.recordIfAsked("library", scratch, LibraryRecorder::record);
  }

  static List<Kept> releases() throws IOException {
    return Kept.ofAllReleases("library");
  }

  @ParameterizedTest
  @EnumSource
  void killedServerServesItsContentAndKeepsItsTableFormat(Log log) throws IOException {
    Path files = kept.unzip(log.server(), dir);
    TableFiles stateTables = TableFiles.in(files.resolve("state"));
    TableFiles logTables = TableFiles.in(files.resolve("log"));
    try (RaftServer server = start(files, log)) {
      kept.assertObserved(log.server(), application.content(server));
      assertHeldUntilExpiry(server, Long.parseLong(kept.read(log.server() + "-token").get(0)));
      application.takeSnapshots();
    }
    stateTables.assertNewOnesHaveTheSameFormat();
    if (log == Log.ROCKSDB) {
      logTables.assertNewOnesHaveTheSameFormat();
    }
  }

  @Test
  void recordedHoldersAreRevokedOnlyAfterTheFinalization() throws IOException {
    try (RaftServer server = start(kept.unzip(Log.FILES.server(), dir), Log.FILES)) {
      RaftAdmin admin = server.admin();
      long token = admin.locks("lock1").getFirst().token();
      long id = admin.jobLeases("jobs").getFirst().id();
      if (admin.status().group("jobs").orElseThrow().versions().finalized() == 0) {
        assertThatThrownBy(() -> admin.revokeLock("lock1", token))
            .isInstanceOfSatisfying(
                RefusedException.class,
                e -> assertThat(e.has(Cause.REVOCATION_UNFINALIZED)).isTrue());
      }

      admin.finalizeUpgrade();
      admin.revokeLock("lock1", token);
      admin.revokeJobLease("jobs", "job1", id);

      assertThat(admin.jobLeases("jobs")).noneMatch(lease -> lease.id() == id);
      assertThat(runtime.join(server.locks().acquire("lock1")).token()).isGreaterThan(token);
    }
  }

  private RaftServer start(Path files, Log log) {
    RaftServer server = application.server(files, log).start();
    server.admin().awaitReady(Application.PATIENCE);
    return server;
  }

  private void assertHeldUntilExpiry(RaftServer server, long lastToken) {
    ReplicatedLocks locks = server.locks();
    JobLeases jobs = JobLeases.of(server.group("jobs"));
    for (int round = 1; round <= 2; round++) {
      assertThat(runtime.join(locks.tryAcquire("lock" + round, Duration.ZERO))).isEmpty();
      assertThat(runtime.join(jobs.release("job" + round, "holder"))).isTrue();
    }
    assertThat(runtime.join(locks.tryAcquirePermit("semaphore", 2, Duration.ZERO))).isEmpty();
    assertThat(runtime.join(locks.tryAcquire("released", Duration.ZERO))).isPresent();
    assertThat(runtime.join(locks.acquire("lock2")).token()).isGreaterThan(lastToken);
  }

  @Test
  void archiveIsRestored() throws IOException {
    Path archive = kept.unzip("archive", dir);
    try (RaftServer server =
        application.server(dir.resolve("new"), Log.FILES).archive(archive).start()) {
      server.admin().bootstrap();
      Application.GROUPS.forEach(group -> server.admin().restoreGroup(group, Instant.MAX));
      server.admin().awaitReady(Application.PATIENCE);
      kept.assertObserved(Log.FILES.server(), application.content(server), "group", "leader");
    }
  }

  /** The directory already contains these commands, so their sessions must return the results without applying them again. */
  @Test
  void serverAnswersTheRecordedRequests() throws IOException {
    try (RaftServer server = start(kept.unzip(Log.FILES.server(), dir), Log.FILES)) {
      application.assertSameResponses(Exchange.read(kept, "calls"));
      kept.assertObserved(Log.FILES.server(), application.content(server));
    }
  }

  @Test
  void clientUnderstandsTheRecordedResponses() throws IOException {
    Map<String, Deque<Bytes>> responses = new HashMap<>();
    for (Exchange call : Exchange.read(kept, "calls")) {
      responses.computeIfAbsent(call.topic(), topic -> new ArrayDeque<>()).add(call.response());
    }
    Transport.Dialer recorded =
        (endpoint, request, timeout) -> {
          Deque<Bytes> left = Objects.requireNonNull(responses.get(LibraryRecorder.topic(request)));
          return CompletableFuture.completedFuture(
              left.size() > 1 ? left.remove() : left.element());
        };
    kept.assertObserved("results", application.converse(application.connect(recorded)));
  }
}
