package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(120)
@Tag("slow")
final class LeaderTaskTest {
  private static final Duration FOREVER = Duration.ofDays(1);

  /** Events of the tasks, such as "n0 begins". */
  private final BlockingQueue<String> events = new LinkedBlockingQueue<>();

  private String next() throws InterruptedException {
    String event = events.poll(60, TimeUnit.SECONDS);
    assertThat(event).isNotNull();
    return event;
  }

  private static MemoryGroup<String> group(int size) {
    return new MemoryGroup<>(Stream.generate(LastCommand::new).limit(size).toList());
  }

  private LeaderTask record(RaftNode<?> node) {
    String name = node.status().self().toString();
    return LeaderTask.whileLeader(
        node,
        term -> {
          events.add(name + " begins");
          assertThat(term.pause(FOREVER)).isFalse();
          assertThat(term.isCurrent()).isFalse();
          events.add(name + " ends");
        });
  }

  @Test
  void taskFollowsTheLeader() throws Exception {
    try (MemoryGroup<String> group = group(2);
        LeaderTask first = record(group.node(0));
        LeaderTask second = record(group.node(1))) {
      assertThat(first).isNotSameAs(second);
      String old = group.leader().status().self().toString();
      assertThat(next()).isEqualTo(old + " begins");
      String successor = group.moveLeader().status().self().toString();
      assertThat(List.of(next(), next()))
          .containsExactlyInAnyOrder(old + " ends", successor + " begins");
      assertThat(events).isEmpty();
    }
    assertThat(next()).endsWith(" ends");
  }

  @Test
  void taskRestartsAfterAnExceptionButNotAfterItHasReturned() throws Exception {
    try (MemoryGroup<String> group = group(1);
        LeaderTask task =
            LeaderTask.whileLeader(
                group.node(0),
                term -> {
                  events.add("in " + term);
                  if (events.size() == 1) {
                    throw new IllegalStateException("expected by the test");
                  }
                })) {
      assertThat(task).isNotNull();
      CountDownLatch bothRuns = new CountDownLatch(1);
      try (LeaderTask other =
          LeaderTask.whileLeader(
              group.node(0),
              term -> {
                while (events.size() < 2) {
                  assertThat(term.pause(Duration.ofMillis(10))).isTrue();
                }
                bothRuns.countDown();
              })) {
        assertThat(other).isNotNull();
        assertThat(bothRuns.await(60, TimeUnit.SECONDS)).isTrue();
      }
      assertThat(next()).isEqualTo(next()).startsWith("in term ");
    }
    assertThat(events).isEmpty();
  }

  @Test
  void exceptionAtTheEndOfTheLeadershipIsNoError() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger(LeaderTask.class);
    Appender<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            events.add(event.getLevel() + " " + event.getFormattedMessage());
          }
        };
    appender.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
    try (MemoryGroup<String> group = group(2);
        LeaderTask task =
            LeaderTask.whileLeader(
                group.leader(),
                term -> {
                  var _ = group.moveLeader();
                  throw new ReadFailedException(RejectReason.LEADER_CHANGED);
                })) {
      assertThat(task).isNotNull();
      assertThat(next()).startsWith("INFO ").contains("because the leadership of term ");
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
  }

  @Test
  void closeWaitsForTheTaskAndStopOfTheNodeEndsIt() throws Exception {
    LeaderTask task;
    try (MemoryGroup<String> group = group(1)) {
      LeaderTask closed = record(group.node(0));
      assertThat(next()).isEqualTo("n0 begins");
      closed.close();
      assertThat(events.poll()).isEqualTo("n0 ends");
      task = record(group.node(0));
      assertThat(next()).isEqualTo("n0 begins");
    }
    assertThat(next()).isEqualTo("n0 ends");
    task.close();
  }

  @Test
  void taskEndsBeforeItsNodeStopsToWork() throws Exception {
    CompletableFuture<String> firstEvent = new CompletableFuture<>();
    try (MemoryGroup<String> group = group(1)) {
      group
          .node(0)
          .beforeClose(() -> {
            try {
              firstEvent.complete(String.valueOf(events.poll(5, TimeUnit.SECONDS)));
            } catch (InterruptedException e) {
              firstEvent.completeExceptionally(e);
            }
          });
      var _ = record(group.node(0));
      assertThat(next()).isEqualTo("n0 begins");
    }
    assertThat(firstEvent).isCompletedWithValue("n0 ends");
  }

  static final class LastCommand implements StateMachine<String> {
    private String last = "";

    @Override
    public String apply(EntryId id, Bytes command) {
      last = command.toUtf8();
      return last;
    }

    @Override
    public Snapshot capture() {
      String captured = last;
      return sink -> sink.writeUTF(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      last = snapshot.readUTF();
    }
  }
}
