package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.memory.MemoryLogStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** What the operator sees after a voter has lost its disk. */
@Timeout(60)
@Tag("slow")
final class LostDiskTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(StatusLog.class);
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          if (event.getLevel() == Level.WARN) {
            warnings.add(event.getFormattedMessage());
          }
        }
      };

  // Uses a long election timeout. Only two voters are left, so with a short one, a pause of either
  // would cause an election.
  private final TestCluster cluster =
      new TestCluster(
          TestCluster.config().electionTimeout(Duration.ofSeconds(2)).build(), ListMachine::new);

  @BeforeEach
  void captureLog() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void close() {
    cluster.close();
    logger.detachAppender(appender);
  }

  @Test
  void leaderWarnsAndRefillsTheVoter() {
    Member leader = cluster.leader();
    Member lost = cluster.except(leader).get(0);
    cluster.commit(lost, "before");

    lost.disk = new MemoryLogStore();
    cluster.restart(lost);
    long directory = lost.node.identity().directory();
    cluster.await(
        "the new directory",
        () -> leader.node.status().membership().directories().containsValue(directory));
    assertThat(cluster.awaitAgreement(cluster.all(), 1)).containsExactly("before");
    assertThat(warnings)
        .anyMatch(line ->
            line.startsWith(leader.id + "/g0: the voter " + lost.id + " runs without its data"));
  }
}
