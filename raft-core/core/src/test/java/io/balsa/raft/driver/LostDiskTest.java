package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.balsa.raft.Outcome;
import io.balsa.raft.driver.TestCluster.Member;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.message.Message.ReadIndexRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** What the operator sees and does after a voter has lost its disk. */
@Timeout(60)
final class LostDiskTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(LostDiskLog.class);
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          warnings.add(event.getFormattedMessage());
        }
      };

  // Only two voters are left, so a pause of either would cause an election with a short timeout.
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
  void leaderWarnsOnceAndTheAdviceRepairsTheGroup() {
    Member leader = cluster.leader();
    Member lost = cluster.except(leader).get(0);
    cluster.commit(lost, "before");
    AtomicInteger requests = new AtomicInteger();
    cluster.copiesPerMessage =
        message -> {
          requests.addAndGet(message instanceof ReadIndexRequest ? 1 : 0);
          return 1;
        };

    lost.disk = new MemoryLogStore();
    cluster.restart(lost);
    cluster.await("repeated requests", () -> requests.get() >= 3 && !warnings.isEmpty());

    assertThat(leader.node.removeMember(lost.id).join()).isInstanceOf(Outcome.Committed.class);
    assertThat(leader.node.addMember(lost.id, "here:1").join())
        .isInstanceOf(Outcome.Committed.class);
    cluster.await("three voters", () -> leader.node.status().membership().voters().size() == 3);
    assertThat(cluster.awaitAgreement(cluster.all(), 1)).containsExactly("before");
    assertThat(warnings)
        .singleElement()
        .asString()
        .startsWith(leader.id + "/g0: the voter " + lost.id + " has lost its data");
  }
}
