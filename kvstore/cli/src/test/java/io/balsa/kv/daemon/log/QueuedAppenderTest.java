package io.balsa.kv.daemon.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.LayoutBase;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.balsa.kv.daemon.log.LogSettings.Format;
import io.balsa.kv.daemon.log.LogSettings.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import static org.assertj.core.api.Assertions.assertThat;
import ch.qos.logback.core.AppenderBase;
import org.junit.jupiter.api.Timeout;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

final class QueuedAppenderTest {
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void blockedOutputLosesLinesAndSaysHowMany() throws InterruptedException {
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    BlockingQueue<String> written = new LinkedBlockingQueue<>();
    AppenderBase<String> output = new AppenderBase<>() {
      @Override protected void append(String line) { unblocked.join(); written.add(line); }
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
