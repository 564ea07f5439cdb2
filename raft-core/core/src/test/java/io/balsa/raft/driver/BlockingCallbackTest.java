package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Listeners and continuations of the application that block. */
@Timeout(60)
final class BlockingCallbackTest {
  private static final NodeId SELF = NodeId.of("n1");

  private final Logger logger = (Logger) LoggerFactory.getLogger(StallDetector.class);
  private final BlockingQueue<ILoggingEvent> warnings = new LinkedBlockingQueue<>();
  private final ListAppender<ILoggingEvent> appender =
      new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
          warnings.add(event);
        }
      };

  private final RaftNode<String> node =
      RaftNode.builder(SELF, new ListMachine())
          .initialVoters(List.of(SELF))
          .transport(new MemoryNetwork().transport(SELF))
          .logStore(new MemoryLogStore())
          .snapshotStore(new MemorySnapshotStore())
          .config(TestCluster.config().build())
          .start()
          .bootstrap();

  @BeforeEach
  void awaitLeader() {
    appender.start();
    logger.addAppender(appender);
    node.awaitLeader(Duration.ofSeconds(30));
  }

  @AfterEach
  void close() {
    node.close();
    logger.detachAppender(appender);
  }

  @Test
  void listenerMayWaitForItsOwnNode() {
    CompletableFuture<Outcome<String>> written = new CompletableFuture<>();
    node.addListener(status -> written.complete(node.propose(Bytes.utf8("a")).join()));
    assertThat(written.join()).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void removedListenerIsNotCalledAgain() {
    BlockingQueue<NodeStatus> seen = new LinkedBlockingQueue<>();
    CountDownLatch mayReturn = new CountDownLatch(1);
    Consumer<NodeStatus> listener =
        status -> {
          seen.add(status);
          await(mayReturn);
        };
    node.addListener(listener);
    assertThat(take(seen).self()).isEqualTo(SELF);
    node.removeListener(listener);
    node.removeListener(listener); // unknown by now
    mayReturn.countDown();
    assertThat(seen).isEmpty();
  }

  @Test
  void continuationCannotWaitForItsOwnNode() {
    CompletableFuture<Outcome<String>> nested =
        onApplyThread(() -> node.propose(Bytes.utf8("b")).thenApply(b -> b).join());
    assertThatThrownBy(nested::join)
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("balsa-apply")
        .hasMessageContaining("thenCompose");
    assertThat(node.propose(Bytes.utf8("c")).join()).isInstanceOf(Outcome.Committed.class);
  }

  @Test
  void blockingContinuationIsLoggedWithItsStack() {
    CountDownLatch mayReturn = new CountDownLatch(1);
    CompletableFuture<Boolean> blocked =
        onApplyThread(() -> {
          await(mayReturn);
          return true;
        });
    ILoggingEvent warning = take(warnings);
    mayReturn.countDown();
    assertThat(blocked.join()).isTrue();
    assertThat(warning.getFormattedMessage()).contains("balsa-apply", "thenAcceptAsync");
    assertThat(warning.getThrowableProxy().getStackTraceElementProxyArray())
        .anyMatch(line -> line.toString().contains("BlockingCallbackTest.await"));
  }

  /** Runs a continuation on the apply thread, by blocking a query until the continuation is registered. */
  private <T> CompletableFuture<T> onApplyThread(Supplier<T> continuation) {
    CountDownLatch isRegistered = new CountDownLatch(1);
    CompletableFuture<T> result =
        node.query(
                ReadMode.LOCAL,
                () -> {
                  await(isRegistered);
                  return true;
                })
            .thenApply(answer -> continuation.get());
    isRegistered.countDown();
    return result;
  }

  private static <T> T take(BlockingQueue<T> queue) {
    try {
      T taken = queue.poll(30, TimeUnit.SECONDS);
      if (taken == null) {
        throw new AssertionError("nothing arrived");
      }
      return taken;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
