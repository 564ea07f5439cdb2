package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(60)
final class ProtocolLogTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger(ProtocolLog.NAME);
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  @BeforeEach
  void capture() {
    lines.start();
    logger.addAppender(lines);
    logger.setAdditive(false);
    logger.setLevel(Level.TRACE);
  }

  @AfterEach
  void restore() {
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(lines);
  }

  @Test
  void inputsAndDecisionsAreLoggedAtTrace() {
    NodeId self = NodeId.of("log-test");
    try (RaftNode<String> node =
        RaftNode.builder(self, new ListMachine())
            .initialVoters(List.of(self))
            .transport(new MemoryNetwork().transport(self))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .bootstrap()) {
      node.awaitLeader(Duration.ofSeconds(30));
      node.propose(Bytes.utf8("x=1")).join();
      node.propose(Bytes.utf8("x=2")).join();
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.matches("log-test g0 input: propose \\d+ \"x=1\""))
        .contains("log-test g0 ready: apply 3..3");
  }
}
