package io.balsa.kv.daemon.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.AppenderBase;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class QueuedAppenderTest {
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void blockedOutputLosesLinesAndSaysHowMany() throws InterruptedException {
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    BlockingQueue<String> written = new LinkedBlockingQueue<>();
    AppenderBase<String> output =
        new AppenderBase<>() {
          @Override
          protected void append(String line) {
            unblocked.join();
            written.add(line);
          }
        };
    output.start();
    LoggerContext context = new LoggerContext();
    QueuedAppender queue = new QueuedAppender(new JsonLayout(), output);
    queue.setContext(context);
    queue.start();
    context.getLogger("test").addAppender(queue);

    for (int i = 0; i < 100; i++) {
      context.getLogger("test").info("x".repeat(100_000));
    }
    unblocked.complete(null);

    for (int i = 0; i < 6; i++) {
      assertThat(written.take()).hasSizeGreaterThan(100_000);
    }
    assertThat(written.take()).contains("dropped 94 lines");
    queue.stop();
  }
}
