package io.balsa.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.MembershipEntry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.log.Lineage;
import io.balsa.raft.spi.NodeNames;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class StatusLogTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final CoreStatus FOLLOWER =
      status(Role.FOLLOWER, Participation.MEMBER, Optional.of(N2));
  private static final CoreStatus LEADERLESS =
      status(Role.PRE_CANDIDATE, Participation.MEMBER, Optional.empty());
  private static final CoreStatus REMOVED =
      status(Role.FOLLOWER, Participation.REMOVED, Optional.empty());

  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(StatusLog.class);
  private final StatusLog log = new StatusLog("n1/g0", NodeNames.IDS, FOLLOWER, 0);

  @BeforeEach
  void captureLog() {
    lines.start();
    logger.addAppender(lines);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
  }

  @AfterEach
  void releaseLog() {
    logger.setLevel(null);
    logger.setAdditive(true);
    logger.detachAppender(lines);
  }

  @Test
  void missingLeaderCausesOneWarningAfterTenSeconds() {
    log.update(FOLLOWER, FOLLOWER, seconds(100));
    log.update(FOLLOWER, LEADERLESS, seconds(101));
    log.update(LEADERLESS, LEADERLESS, seconds(109));
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsExactly(
            "n1/g0: n2 is now the leader, in term 1",
            "n1/g0: no contact with the leader n2; asking the other voters for an election");
    assertThat(warnings()).isEmpty();

    log.update(LEADERLESS, LEADERLESS, seconds(111));
    log.update(LEADERLESS, LEADERLESS, seconds(112));
    assertThat(warnings()).singleElement().asString().contains("no leader for 10 s");
  }

  /** The status of a quiescent group isn't updated, so the time since the last update must not count as time without a leader. */
  @Test
  void idleTimeBeforeTheLossOfTheLeaderDoesNotCount() {
    log.update(FOLLOWER, FOLLOWER, 0);
    log.update(FOLLOWER, LEADERLESS, seconds(3_600));
    log.update(LEADERLESS, LEADERLESS, seconds(3_601));

    assertThat(warnings()).isEmpty();
  }

  @Test
  void removalCausesWarningUnlessApplicationExpectsIt() {
    log.update(FOLLOWER, REMOVED, 0);
    assertThat(warnings()).singleElement().asString().contains("Stop it, or add it");
    lines.list.clear();
    log.expectRemoval();
    log.update(FOLLOWER, REMOVED, 0);
    assertThat(lines.list).hasSize(1);
    assertThat(warnings()).isEmpty();
  }

  /** A new node that reaches a member before it is added is normal. */
  @Test
  void newNodeWaitsWithoutWarnings() {
    NodeId newNode = NodeId.of("n3");
    CoreStatus blank = status(newNode, Role.FOLLOWER, Participation.BLANK, Optional.empty());

    new StatusLog("7f/g0", text -> text.replace("7f", "n3"), blank, 0)
        .update(blank, blank, seconds(1));
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .singleElement()
        .asString()
        .startsWith("n3/g0: this node has no data; waiting for a leader that lists it");
  }

  private List<String> warnings() {
    return lines.list.stream()
        .filter(line -> line.getLevel() == Level.WARN)
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  private static long seconds(long count) {
    return TimeUnit.SECONDS.toNanos(count);
  }

  private static CoreStatus status(
      Role role, Participation participation, Optional<NodeId> leader) {
    return status(N1, role, participation, leader);
  }

  private static CoreStatus status(
      NodeId self, Role role, Participation participation, Optional<NodeId> leader) {
    MembershipEntry membership =
        new MembershipEntry(EntryId.ZERO, Membership.ofVoters(List.of(N1, N2)));
    return new CoreStatus(
        self,
        role,
        participation,
        1,
        Optional.empty(),
        leader,
        1,
        0,
        EntryId.ZERO,
        0,
        0,
        0,
        membership,
        membership,
        new TreeMap<>(),
        new TreeSet<>(),
        false,
        EntryId.ZERO,
        Lineage.EMPTY,
        false);
  }
}
