package io.balsa.raft.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.model.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares replicas that apply single entries, apply batches or restart from snapshots with a model, on random logs. */
@Tag("slow")
final class SessionModelTest {
  private static final int LOGS = 300;
  private static final int ENTRIES = 400;
  private static final long TTL = Duration.ofSeconds(4).toNanos();

  @Test
  void replicasMatchTheModelAndEachOther() {
    long first = Long.getLong("sim.first", 1);
    System.out.println("sessions: " + LOGS + " logs from -Dsim.first=" + first);
    int[] resultCounts = new int[2];
    for (long seed = first; seed < first + LOGS; seed++) {
      run(seed, resultCounts);
    }
    assertThat(resultCounts[0]).as("applied commands").isGreaterThan(LOGS);
    assertThat(resultCounts[1]).as("other results").isGreaterThan(LOGS);
  }

  private static void run(long seed, int[] resultCounts) {
    SplittableRandom random = new SplittableRandom(seed);
    ReferenceSessions model = new ReferenceSessions();
    Replica single = new Replica();
    Replica runs = new Replica();
    Replica restarting = new Replica();
    DurableReplica durable = new DurableReplica();
    List<Bytes> run = new ArrayList<>();
    List<SessionResult<String>> expectedOfRun = new ArrayList<>();
    CommandGenerator generator = new CommandGenerator(random, model);
    for (int index = 1; index <= ENTRIES; index++) {
      SessionCommand command = generator.next();
      SessionResult<String> expected = model.apply(index, command);
      generator.onResult(expected);
      resultCounts[expected instanceof SessionResult.Applied ? 0 : 1]++;
      assertThat(single.apply(command)).as("seed %d, %s", seed, command).isEqualTo(expected);
      if (random.nextInt(20) == 0) {
        restarting = restarting.restored();
      }
      assertThat(restarting.apply(command)).as("seed %d, %s", seed, command).isEqualTo(expected);
      run.add(command.encode());
      expectedOfRun.add(expected);
      if (random.nextInt(8) == 0 || index == ENTRIES) {
        assertThat(runs.applyAll(run)).as("seed %d", seed).isEqualTo(expectedOfRun);
        assertThat(durable.run(run, random.nextInt(10) == 0))
            .as("seed %d", seed)
            .isEqualTo(expectedOfRun);
        if (random.nextInt(10) == 0) {
          durable.restart();
          assertThat(single.capture().startsWith(durable.table())).as("seed %d", seed).isTrue();
        }
        run.clear();
        expectedOfRun.clear();
        assertThat(runs.capture()).as("seed %d at %d", seed, index).isEqualTo(single.capture());
      }
      if (random.nextInt(50) == 0) {
        assertThat(restarting.capture()).as("seed %d", seed).isEqualTo(single.capture());
      }
    }
    assertThat(restarting.capture()).isEqualTo(single.capture());
    assertThat(single.journal.lines()).isEqualTo(model.journal());
  }

  /** Generates commands that clients might send: mostly valid, some late, duplicated or out of order. */
  private static final class CommandGenerator {
    private final SplittableRandom random;
    private final List<Long> sessions = new ArrayList<>(List.of(999_999L));
    private final List<SessionCommand> written = new ArrayList<>();
    private final ReferenceSessions model;

    CommandGenerator(SplittableRandom random, ReferenceSessions model) {
      this.model = model;
      this.random = random;
    }

    void onResult(SessionResult<String> result) {
      if (result instanceof SessionResult.Opened<String> opened) {
        sessions.add(opened.session());
      }
    }

    SessionCommand next() {
      SessionCommand command =
          !written.isEmpty() && random.nextInt(4) == 0
              ? written.get(Math.max(0, written.size() - 1 - random.nextInt(20)))
              : newCommand();
      written.add(command);
      return command;
    }

    private SessionCommand newCommand() {
      int kind = random.nextInt(100);
      if (kind < 6) {
        return new SessionCommand.Open(
            new SessionLimits(
                Duration.ofNanos(TTL / (1 + random.nextInt(2))),
                1 + random.nextInt(5),
                1 + random.nextInt(6),
                random.nextInt(60)),
            7);
      }
      long recent = Math.max(0, sessions.size() - 1 - random.nextInt(5));
      long session = sessions.get((int) recent);
      long last = model.lastNumber(session);
      long acknowledged =
          random.nextInt(100) == 0 ? last + 1 : Math.max(0, last - random.nextInt(8));
      long number = last + (random.nextBoolean() ? 1 : random.nextInt(-2, 4));
      SessionCommand.Header header = new SessionCommand.Header(session, acknowledged, 7);
      if (kind < 65) {
        return new SessionCommand.Numbered(header, number, Bytes.utf8("c" + number));
      } else if (kind < 73) {
        return new SessionCommand.Withdraw(header, number);
      } else if (kind < 83) {
        return Replica.silence(session, model.changedAt(session));
      } else if (kind < 90) {
        return new SessionCommand.KeepAlive(header);
      } else if (kind < 93) {
        return new SessionCommand.Close(header);
      }
      return new SessionCommand.WithoutSession(Bytes.utf8("w" + random.nextInt(10)));
    }
  }
}
