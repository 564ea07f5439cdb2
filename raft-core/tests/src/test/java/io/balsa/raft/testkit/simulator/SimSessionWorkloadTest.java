package io.balsa.raft.testkit.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionListener;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.testkit.simulator.SeedRunner.Finding;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients with sessions find typical mistakes of an application, and the report explains them without the protocol. */
@Tag("slow")
final class SimSessionWorkloadTest {
  private static final int SEEDS = 10;

  private enum Mistake {
    NONE,
    ROOM_IS_GIVEN_TWICE,
    ROOM_OF_ENDED_SESSION_STAYS_OCCUPIED,
    END_OF_A_SESSION_FREES_ALL_ROOMS,
    RESTORE_FORGETS_ROOM_1
  }

  /** Sessions occupy the rooms of a hotel. A command contains its session and a room, or 0 to get a free room. */
  private static final class Hotel implements StateMachine<Long>, SessionListener {
    private static final long ROOMS = 50;

    private final Mistake mistake;
    private final SortedMap<Long, Long> guests = new TreeMap<>();

    Hotel(Mistake mistake) {
      this.mistake = mistake;
    }

    static Bytes command(long session, long room) {
      byte[] command = new byte[2 * Long.BYTES];
      Bytes.ofLong(session).copyTo(command, 0);
      Bytes.ofLong(room).copyTo(command, Long.BYTES);
      return Bytes.wrap(command);
    }

    @Override
    public Long apply(EntryId id, Bytes command) {
      long session = command.getLong(0);
      long room = command.getLong(Long.BYTES);
      if (room == 0) {
        return occupy(session);
      }
      return guests.remove(room, session) ? room : 0L;
    }

    private long occupy(long session) {
      long room = 1;
      while (mistake != Mistake.ROOM_IS_GIVEN_TWICE && guests.containsKey(room)) {
        room++;
      }
      if (room > ROOMS) {
        throw new CommandRefusedException("the hotel is full");
      }
      Long before = guests.put(room, session);
      if (before != null) {
        throw new AssertionError("room " + room + " belongs to session " + before);
      }
      return room;
    }

    @Override
    public void onSessionEnded(long session) {
      if (mistake == Mistake.END_OF_A_SESSION_FREES_ALL_ROOMS) {
        guests.clear();
      } else if (mistake != Mistake.ROOM_OF_ENDED_SESSION_STAYS_OCCUPIED) {
        guests.values().removeIf(guest -> guest == session);
      }
    }

    @Override
    public String describeCommand(Bytes command) {
      long room = command.getLong(Long.BYTES);
      return room == 0 ? "occupy a room" : "leave room " + room;
    }

    @Override
    public String describeState() {
      return guests.toString();
    }

    @Override
    public Snapshot capture() {
      SortedMap<Long, Long> captured = new TreeMap<>(guests);
      return sink -> {
        sink.writeInt(captured.size());
        for (Map.Entry<Long, Long> room : captured.entrySet()) {
          sink.writeLong(room.getKey());
          sink.writeLong(room.getValue());
        }
      };
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      guests.clear();
      for (int i = snapshot.readInt(); i > 0; i--) {
        long room = snapshot.readLong();
        guests.put(room, snapshot.readLong());
      }
      if (mistake == Mistake.RESTORE_FORGETS_ROOM_1) {
        guests.remove(1L);
      }
    }
  }

  /** Each client gets a room, and must still have it when it leaves. */
  private record Guests(Mistake mistake)
      implements SimSessionWorkload<SessionStateMachine<Long>, Long> {

    @Override
    public SessionStateMachine<Long> create() {
      return new SessionStateMachine<>(new Hotel(mistake), ResultCodec.LONG);
    }

    @Override
    public CompletableFuture<?> work(RaftSession<Long> session, SplittableRandom random) {
      return session
          .propose(Hotel.command(session.id(), 0))
          .thenCompose(room ->
              session
                  .propose(Hotel.command(session.id(), room))
                  .thenAccept(left -> assertThat(left).as("room").isEqualTo(room)));
    }

    @Override
    public void check(SessionStateMachine<Long> stateMachine, SortedSet<Long> openSessions) {
      assertThat(openSessions).containsAll(guests(stateMachine).values());
    }

    @Override
    public Object observe(SessionStateMachine<Long> stateMachine, long number) {
      return guests(stateMachine).size();
    }

    private static SortedMap<Long, Long> guests(SessionStateMachine<Long> stateMachine) {
      return ((Hotel) stateMachine.inner()).guests;
    }
  }

  private static SimOptions<SessionStateMachine<Long>> options(Mistake mistake) {
    return SimOptions.of(new Guests(mistake)).withFaults(Duration.ofSeconds(5));
  }

  @Test
  void correctApplicationPassesWithRetriesAndExpiredSessions() {
    assertThat(SimulationBatch.runFixed(15, options(Mistake.NONE)).reached())
        .containsKeys(
            Coverage.SESSION_APPLIED,
            Coverage.SESSION_DUPLICATE_SUPPRESSED,
            Coverage.SESSION_EXPIRED,
            Coverage.RESTART,
            Coverage.SNAPSHOT_INSTALLED);
  }

  @Test
  void failedAssertionIsReportedWithItsCommand() {
    SimOptions<?> withoutFaults =
        options(Mistake.ROOM_IS_GIVEN_TWICE)
            .within(RunScope.FULL.withFaults(Duration.ZERO).without(RunScope.switches()));
    assertThatThrownBy(() -> SimulationBatch.runFixed(SEEDS, withoutFaults))
        .isInstanceOf(SimulationFailure.class)
        .hasNoCause()
        .message()
        .matches(
            """
            seed \\d+: n\\d has failed while it applied a command: java.lang.AssertionError: room 1 belongs to session \\d+
            Reproduce with: -Dsim.first=\\d+ -Dsim.seeds=1 \\S+ -Dsim.seconds=0 -Dsim.without=\\S+
              command \\S+ +occupy a room \\(session \\d+\\)
              state before     \\{1=\\d+}
              state after      \\{1=\\d+}
              exception        java.lang.AssertionError: room 1 belongs to session \\d+
                               at \\S+\\$Hotel.occupy\\(SimSessionWorkloadTest.java:\\d+\\)
                               at \\S+\\$Hotel.apply\\(SimSessionWorkloadTest.java:\\d+\\)
              last commands
            (    \\S+ +(occupy a room|leave room 1) \\(session \\d+\\) → 1
            )+To print the last events of all nodes, add -Dsim.events=true\
            """);
  }

  @Test
  void failedCheckIsReportedWithTheEndedSession() {
    assertThat(report(Mistake.ROOM_OF_ENDED_SESSION_STAYS_OCCUPIED))
        .startsWith("seed ")
        .contains(": the check of the state has failed: ")
        // The session that still has a room is among the ended ones.
        .containsPattern(
            "(?s)\\A(?=.*element\\(s\\):\\s+\\[(\\d+)L).*ended sessions   \\[(\\d+, )*\\1[,\\]]")
        .containsPattern("\n  ended sessions   \\[\\d+(, \\d+)*]\n  state before     \\{");
  }

  @Test
  void failedWorkIsReportedWithTheLastCommands() {
    assertThat(report(Mistake.END_OF_A_SESSION_FREES_ALL_ROOMS, "has ended"))
        .containsPattern("^seed \\d+: a client has failed in session \\d+: .*\\[room]")
        .containsPattern("\n    \\S+ +session \\d+ has ended\n");
  }

  @Test
  void failedWorkIsExplainedByDifferentStates() {
    SimulatorSeeds seeds = new SimulatorSeeds(options(Mistake.RESTORE_FORGETS_ROOM_1));
    Finding failedClient =
        findings(seeds)
            .filter(finding -> finding.report().contains(": a client has failed in session "))
            .findFirst()
            .orElseThrow();
    assertThat(seeds.explain(failedClient).report())
        .containsPattern("^seed \\d+: EqualStates: n\\d restored the snapshot of entry \\S+, but ")
        .containsPattern("\n  consequence      a client has failed in session \\d+: .*\\[room]");
  }

  private static Stream<Finding> findings(SimulatorSeeds seeds) {
    return LongStream.rangeClosed(1, SEEDS)
        .mapToObj(seed -> seeds.run(seed, RunScope.FULL.withFaults(Duration.ofSeconds(5))))
        .flatMap(Optional::stream);
  }

  private static String report(Mistake mistake) {
    return report(mistake, "");
  }

  /** Returns the first report that contains a text, such as a command that isn't always among the last ones. */
  private static String report(Mistake mistake, String text) {
    return findings(new SimulatorSeeds(options(mistake)))
        .map(Finding::report)
        .filter(report -> report.contains(text))
        .findFirst()
        .orElseThrow();
  }
}
