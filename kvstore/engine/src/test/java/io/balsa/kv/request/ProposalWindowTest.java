package io.balsa.kv.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.KvResult;
import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs writers through a router, against models of a link and of a disk. Times are virtual milliseconds. */
final class ProposalWindowTest {
  private static final KvResult DONE = new KvResult.Ok(PutResponse.getDefaultInstance());

  private final ManualRuntime time = new ManualRuntime(1);
  private final RaftRuntime.Lane lane = time.lane("path");

  /** Returns when a command of this size commits if it is proposed now. */
  private IntToLongFunction path = bytes -> now() + 20;

  private long roundTrip = 60;
  private long busyFrom;
  private long busyUntil;

  private final ScriptedReplica replica =
      new ScriptedReplica() {
        @Override
        public CompletableFuture<Outcome<KvResult>> propose(Bytes command) {
          CompletableFuture<Outcome<KvResult>> outcome = new CompletableFuture<>();
          lane.schedule(
              Duration.ofMillis(path.applyAsLong(command.size()) - now()),
              () -> outcome.complete(new Outcome.Committed<>(EntryId.ZERO, DONE)));
          return outcome;
        }
      };
  private final RequestRouter router =
      new RequestRouter(
          time,
          replica,
          () -> 1,
          new MemberId(2),
          new RequestRouter.Limits(1 << 20, Duration.ofSeconds(7)));

  @Test
  void smallerCommandsOvertakeLargeOnesAndTheLinkStaysFull() {
    useLink(2500);
    Writers large = new Writers(80, 100_000);
    Writers medium = new Writers(1, 8000);
    Writers small = new Writers(1, 200);
    measureAfter(6, 10, large, medium, small);

    assertThat(small.millis.getMax()).isLessThan(500);
    assertThat(medium.millis.getMax()).isLessThan(600);
    assertThat(large.millis.getCount()).isGreaterThan(240);
    assertThat(large.errors).isEmpty();
  }

  @Test
  void overloadRefusesLargeCommandsWithoutProposingThem() {
    useLink(2500);
    Writers large = new Writers(200, 100_000);
    Writers small = new Writers(1, 200);
    measureAfter(12, 20, large, small);

    assertThat(large.errors).containsOnly(KvError.TOO_MANY_REQUESTS);
    assertThat(large.millis.getCount()).isGreaterThan(480);
    assertThat(small.millis.getMax()).isLessThan(500);
  }

  @Test
  void commandThatIsLateByItsOwnSizeLeavesTheWindowClosed() {
    roundTrip = 5;
    useLink(10_000);
    Writers large = new Writers(30, 1_000_000);
    Writers medium = new Writers(1, 5000);
    measureAfter(8, 10, large, medium);

    assertThat(medium.millis.getMax()).isLessThan(600);
    assertThat(large.millis.getCount()).isGreaterThan(90);
  }

  @Test
  void windowGrowsWithTheLink() {
    useLink(2500);
    Writers large = new Writers(80, 100_000);
    time.advance(Duration.ofSeconds(6));
    useLink(50_000);
    measureAfter(1, 1, large);

    assertThat(large.millis.getCount()).isGreaterThan(490);
  }

  /** The mean latency must stay close to two flushes, which is what a commit takes without a window. */
  @ParameterizedTest
  @CsvSource({"300, 301", "100, 400", "500, 1500", "20, 1000"})
  void diskThatBecomesSlowStillGetsLargeBatches(int flushMin, int flushMax) {
    Writers large = new Writers(50, 30_000);
    time.advance(Duration.ofMillis(100));
    path =
        bytes -> {
          if (busyFrom <= now()) {
            busyFrom = Math.max(now(), busyUntil);
            busyUntil = busyFrom + time.random().nextInt(flushMin, flushMax);
          }
          return busyUntil;
        };
    measureAfter(0, 60, large);

    assertThat(large.errors).isEmpty();
    assertThat(large.millis.getAverage()).isLessThan(1.15 * (flushMin + flushMax));
  }

  @Test
  void cancelAndCloseEndTheWait() {
    useLink(2500);
    Writers large = new Writers(80, 100_000);
    time.advance(Duration.ofSeconds(6));
    router.propose(large.put).cancel(false);
    assertThat(router.pendingProposals()).isEqualTo(80);
    assertThat(router.failedProposals()).isZero();

    router.close();
    time.advance(Duration.ofSeconds(1));
    assertThat(large.errors).containsOnly(KvError.SERVER_STOPPED);
    assertThat(router.pendingProposals()).isZero();
  }

  private void useLink(int bytesPerMilli) {
    path =
        bytes -> {
          busyUntil = Math.max(now(), busyUntil) + bytes / bytesPerMilli;
          return busyUntil + roundTrip;
        };
  }

  private void measureAfter(int warmUpSeconds, int seconds, Writers... all) {
    time.advance(Duration.ofSeconds(warmUpSeconds));
    for (Writers writers : all) {
      writers.millis = new LongSummaryStatistics();
    }
    time.advance(Duration.ofSeconds(seconds));
  }

  private long now() {
    return TimeUnit.NANOSECONDS.toMillis(time.nanoTime());
  }

  /** Clients that each put one value after another. */
  private final class Writers {
    final KvCommand.Builder put;
    final List<KvError> errors = new ArrayList<>();
    LongSummaryStatistics millis = new LongSummaryStatistics();

    Writers(int count, int bytes) {
      put =
          KvCommand.newBuilder()
              .setPut(PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])));
      IntStream.range(0, count).forEach(writer -> write());
    }

    private void write() {
      long start = now();
      var _ =
          router
              .propose(put)
              .whenComplete((result, failure) -> {
                if (failure == null) {
                  millis.accept(now() - start);
                } else {
                  errors.add(((KvException) failure).error());
                }
                if (!errors.contains(KvError.SERVER_STOPPED)) {
                  write();
                }
              });
    }
  }
}
