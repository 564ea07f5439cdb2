package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.examples.jobs.JobService;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Checks that a healthy cluster logs no warnings, so that operators can trust each warning to mean a problem. */
@Timeout(120)
@Tag("slow")
class HealthyClusterTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Map<String, RaftServer> servers = new TreeMap<>();
  private final BlockingQueue<String> done = new LinkedBlockingQueue<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.balsa");

  @TempDir private Path dir;

  @BeforeEach
  void captureLog() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
  }

  @AfterEach
  void closeAll() {
    servers.values().parallelStream().forEach(RaftServer::close);
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(log);
  }

  @Test
  void restartJoinAndLeaveCauseNoWarning() throws InterruptedException {
    List<Integer> ports = FreePorts.take(4);
    String seeds =
        "n1=127.0.0.1:%d,n2=127.0.0.1:%d,n3=127.0.0.1:%d"
            .formatted(ports.get(0), ports.get(1), ports.get(2));
    List.of("n1", "n2", "n3").forEach(name -> start(name, seeds));
    RaftAdmin admin = server("n1").admin();
    admin.bootstrap();
    admin.awaitReady(PATIENCE);
    assertThat(done.take()).isEqualTo("report");

    server("n2").close();
    start("n2", seeds);
    admin.awaitReady(PATIENCE);

    String added = "127.0.0.1:" + ports.get(3);
    start("n4", seeds + ",n4=" + added);
    admin.addHost("n4", added);
    admin.awaitReady(PATIENCE);
    admin.removeHost("n3");
    admin.awaitReady(PATIENCE);
    server("n3").close();

    JobService.queue(server("n4")).sync().add("task");
    while (!done.take().equals("task")) {
      assertThat(server("n4").stopped()).isNotDone();
    }
    assertThat(log.list)
        .filteredOn(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
        .map(line -> line + " " + ThrowableProxyUtil.asString(line.getThrowableProxy()))
        .isEmpty();
  }

  private RaftServer server(String name) {
    return Objects.requireNonNull(servers.get(name));
  }

  private void start(String name, String seeds) {
    RaftServer.Builder builder = RaftServer.builder(name, dir.resolve(name), seeds);
    JobService.host(builder);
    servers.put(name, builder.start());
    JobService.work(server(name), job -> done.add(job.task()));
    JobService.addReports(server(name));
  }
}
