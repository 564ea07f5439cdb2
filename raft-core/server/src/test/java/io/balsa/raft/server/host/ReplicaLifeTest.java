package io.balsa.raft.server.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.server.host.ReplicaEffect.Task;
import io.balsa.raft.server.host.ReplicaEvent.Disposal;
import io.balsa.raft.server.host.ReplicaEvent.Preparation;
import io.balsa.raft.server.host.ReplicaLife.Step;
import io.balsa.raft.server.host.ReplicaState.Damaged;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.host.ReplicaState.Repair;
import io.balsa.raft.server.stored.Damage;
import io.balsa.raft.server.wire.ClusterWire.GroupRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplicaLifeTest {
  private static final Damage DAMAGE = new Damage(Damage.Kind.OUTVOTED, "by n1");
  private static final Failure NO_COPY = new Failure(Failure.Kind.NO_COPY, "no room");
  private static final Map<String, ReplicaEvent> EVENTS = events();

  private static Map<String, ReplicaEvent> events() {
    GroupRecord group = GroupRecord.getDefaultInstance();
    Preparation restore = new Preparation(ReplicaTasks.Kind.RESTORE, () -> {});
    Map<String, ReplicaEvent> events = new TreeMap<>();
    events.put("open", new ReplicaEvent.Open("a", Membership.NONE));
    events.put("restore", new ReplicaEvent.Open("a", Membership.NONE, Optional.of(restore)));
    events.put("close", new ReplicaEvent.Close());
    events.put("groupDeleted", new ReplicaEvent.GroupDeleted());
    events.put("inspect", new ReplicaEvent.Inspect());
    events.put("move", new ReplicaEvent.Delete(new Disposal.MovedAway(group, true)));
    events.put("purge", new ReplicaEvent.Delete(new Disposal.Purged(group)));
    events.put("retry", new ReplicaEvent.Retry(NO_COPY));
    events.put("damageSeen", new ReplicaEvent.DamageSeen(DAMAGE));
    events.put("giveUp", new ReplicaEvent.GiveUp(DAMAGE));
    events.put("recover", new ReplicaEvent.Recover(() -> {}));
    events.put("allowed", new ReplicaEvent.RepairAllowed());
    events.put("refused", new ReplicaEvent.RepairRefused("twice"));
    events.put("confirmed", new ReplicaEvent.QuorumConfirmed());
    events.put("prepared", new ReplicaEvent.Prepared());
    events.put("loaded", loaded());
    events.put("stopped", new ReplicaEvent.Stopped(true, Optional.empty()));
    events.put("stoppedDamaged", new ReplicaEvent.Stopped(false, Optional.of(DAMAGE)));
    events.put("inspected", new ReplicaEvent.Inspected(History.NONE));
    events.put("deleted", new ReplicaEvent.Deleted());
    events.put("stillNeeded", new ReplicaEvent.StillNeeded());
    events.put("failed", new ReplicaEvent.Failed(new Failure(Failure.Kind.LASTING, "a bug")));
    events.put("noMemory", new ReplicaEvent.Failed(new Failure(Failure.Kind.OUT_OF_MEMORY, "")));
    events.put("noCopy", new ReplicaEvent.Failed(NO_COPY));
    events.put("damageFound", new ReplicaEvent.DamageFound(DAMAGE));
    events.put("aborted", new ReplicaEvent.Aborted());
    return events;
  }

  private static ReplicaEvent.Loaded loaded() {
    Replica replica =
        new Replica(
            GroupId.of(7),
            () -> {
              throw new AssertionError("the function must not use the replica");
            },
            Optional.empty(),
            new CompletableFuture<>(),
            () -> {},
            new AtomicLong(),
            new AtomicReference<>());
    return new ReplicaEvent.Loaded(replica, () -> {});
  }

  private static ReplicaEvent event(String name) {
    return name.equals("loaded") ? loaded() : Objects.requireNonNull(EVENTS.get(name), name);
  }

  /** Returns the last step of a new replica with these events. */
  private static Step after(String events) {
    Step step = new Step(ReplicaLife.INITIAL, List.of());
    for (String name : events.split(" ")) {
      step = step.life().on(event(name));
    }
    return step;
  }

  private static String nameOf(Object object) {
    return object.getClass().getSimpleName();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      emptyValue = "",
      textBlock =
          """
          open                                              | Opening    | Load
          open open                                         | Opening    | ''
          open loaded                                       | Open       | Start
          open aborted                                      | Closed     | ''
          open failed open                                  | Failed     | ''
          open failed groupDeleted                          | Closed     | RecordDeleted
          open failed move                                  | Deleting   | Erase
          restore                                           | Preparing  | Prepare
          restore prepared                                  | Opening    | Load
          open loaded restore                               | Closing    | Stop
          open loaded restore stopped                       | Preparing  | Prepare
          open loaded restore groupDeleted stopped          | Closed     | ''
          open loaded close aborted                         | Open       | ''
          open loaded noMemory stopped                      | Failed     | RetryAfter
          open loaded groupDeleted                          | Closing    | RecordDeleted Stop
          open loaded close groupDeleted                    | Closing    | RecordDeleted
          open loaded close damageSeen                      | Closing    | RecordDamage
          inspect                                           | Inspecting | ReadHistory
          inspect inspected inspect                         | Closed     | ''
          open loaded move                                  | Closing    | Stop
          open loaded move stopped                          | Deleting   | Erase
          open loaded move stoppedDamaged                   | Deleting   | RecordDamage Erase
          open loaded move stopped stillNeeded              | Opening    | Load
          move deleted                                      | Closed     | ''
          move noCopy                                       | Failed     | RetryAfter
          move noCopy move                                  | Failed     | ''
          purge noCopy purge                                | Failed     | RecordDeleted
          move noCopy retry move                            | Deleting   | Erase
          open failed retry                                 | Failed     | ''
          open loaded giveUp                                | Closing    | RecordDamage Stop
          open loaded damageSeen                            | Damaged    | RecordDamage
          open damageFound open                             | Damaged    | ''
          open damageFound allowed                          | Damaged    | StartProbe
          open damageFound refused                          | Damaged    | LogRefusal
          open damageFound refused refused                  | Damaged    | ''
          open damageFound refused allowed confirmed        | Deleting   | StopProbe Erase
          open loaded damageSeen allowed confirmed          | Closing    | StopProbe Stop
          open loaded damageSeen allowed confirmed stopped  | Deleting   | Erase
          open damageFound allowed groupDeleted             | Closed     | StopProbe RecordDeleted
          open loaded recover                               | Recovering | Rewrite
          open loaded recover loaded                        | Open       | Start
          open loaded recover stoppedDamaged                | Open       | ''
          open loaded recover groupDeleted loaded           | Closing    | Stop
          """)
  void transition(String events, String state, String effects) {
    Step step = after(events);

    assertThat(nameOf(step.life().state())).isEqualTo(state);
    assertThat(
            step.effects().stream().map(ReplicaLifeTest::nameOf).collect(Collectors.joining(" ")))
        .isEqualTo(effects);
  }

  @ParameterizedTest
  @CsvSource({
    "loaded",
    "recover",
    "open giveUp",
    "open stopped",
    "open loaded loaded",
    "open loaded deleted",
    "open loaded confirmed",
    "open loaded close recover",
    "open damageFound confirmed",
    "open damageFound refused confirmed",
    "open damageFound allowed allowed",
    "restore damageFound",
    "move loaded"
  })
  void illegalTransitionThrows(String events) {
    assertThatIllegalStateException().isThrownBy(() -> after(events));
  }

  @Test
  void pauseAfterRunningOutOfMemoryGrows() {
    ReplicaLife life = ReplicaLife.INITIAL;
    List<Duration> pauses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Step failed = life.on(event("open")).life().on(event("noMemory"));
      var retry = (ReplicaEffect.RetryAfter) failed.effects().getFirst();
      pauses.add(retry.pause());
      life = failed.life().on(new ReplicaEvent.Retry(retry.failure())).life();
    }

    assertThat(pauses).extracting(Duration::toSeconds).containsExactly(10L, 20L, 40L);
  }

  @Test
  void randomEventsNeverLeakOrEndangerAReplica() {
    Set<String> reached = new TreeSet<>();
    for (int seed = 1; seed <= 200; seed++) {
      Model host = new Model(seed);
      for (int i = 0; i < 100; i++) {
        host.step();
        reached.add(nameOf(host.life.state()));
      }
    }

    assertThat(reached).hasSize(10);
  }

  /** Plays the owner, and tracks from the effects alone which task, replica and probe exist. */
  private static final class Model {
    private final SplittableRandom random;
    private final List<String> trace = new ArrayList<>();
    private ReplicaLife life = ReplicaLife.INITIAL;
    private Optional<Task> task = Optional.empty();
    private Optional<Replica> open = Optional.empty();
    private boolean isProbing;
    private boolean isConfirmed;

    Model(int seed) {
      random = new SplittableRandom(seed);
      trace.add("seed " + seed);
    }

    void step() {
      List<String> possible = new ArrayList<>(requests());
      boolean endsTask = task.isPresent() && random.nextBoolean();
      if (endsTask) {
        possible = resultsOf(task.get());
      }
      String name = possible.get(random.nextInt(possible.size()));
      trace.add(name);
      ReplicaEvent event = event(name);
      isConfirmed |= name.equals("confirmed");
      if (endsTask) {
        end(task.get(), event);
      }
      Step step = life.on(event);
      life = step.life();
      step.effects().forEach(this::run);
      check(life.state() instanceof ReplicaState.Busy == task.isPresent(), "busy means a task");
      check(life.state().opened().equals(open), "the state has the replica that is open");
      check(
          life.state() instanceof Damaged(_, _, Repair.Probing _) == isProbing,
          "only a damaged replica is probed");
    }

    private List<String> requests() {
      List<String> names = new ArrayList<>();
      EVENTS.forEach((name, event) -> {
        if (event instanceof ReplicaEvent.Request) {
          names.add(name);
        }
      });
      names.addAll(
          switch (life.state()) {
            case ReplicaState.Open _ -> List.of("giveUp", "recover", "noMemory");
            case Damaged _ -> isProbing ? List.of("confirmed") : List.of("allowed", "refused");
            default -> List.<String>of();
          });
      return names;
    }

    private static List<String> resultsOf(Task task) {
      return List.of(
          switch (task) {
            case ReplicaEffect.Prepare _ -> "prepared failed aborted".split(" ");
            case ReplicaEffect.Load _ ->
                "loaded loaded failed noMemory damageFound aborted".split(" ");
            case ReplicaEffect.Stop _ -> "stopped stoppedDamaged aborted".split(" ");
            case ReplicaEffect.Rewrite _ ->
                "loaded stoppedDamaged failed damageFound aborted".split(" ");
            case ReplicaEffect.ReadHistory _ -> "inspected aborted".split(" ");
            case ReplicaEffect.Erase _ -> "deleted stillNeeded noCopy aborted".split(" ");
          });
    }

    private void end(Task ended, ReplicaEvent result) {
      task = Optional.empty();
      boolean stays =
          ended instanceof ReplicaEffect.Stop
              ? result instanceof ReplicaEvent.Aborted
              : result instanceof ReplicaEvent.Stopped;
      if (result instanceof ReplicaEvent.Loaded loaded) {
        open = Optional.of(loaded.replica());
      } else if (!stays) {
        open = Optional.empty();
      }
    }

    private void run(ReplicaEffect effect) {
      switch (effect) {
        case Task started -> {
          check(task.isEmpty(), "a replica has one task at a time");
          boolean closes =
              started instanceof ReplicaEffect.Stop || started instanceof ReplicaEffect.Rewrite;
          check(closes == open.isPresent(), "other tasks use the files only of a closed replica");
          if (started instanceof ReplicaEffect.Erase(Disposal.Repaired _)) {
            check(isConfirmed, "a repair needs a quorum");
            isConfirmed = false;
          }
          task = Optional.of(started);
        }
        case ReplicaEffect.StartProbe _, ReplicaEffect.StopProbe _ -> {
          check(isProbing == effect instanceof ReplicaEffect.StopProbe, "probes alternate");
          isProbing = !isProbing;
        }
        case ReplicaEffect.RecordDeleted _, ReplicaEffect.RecordDamage _ ->
            check(task.isEmpty() || open.isPresent(), "no task writes the record meanwhile");
        default -> {}
      }
    }

    private void check(boolean holds, String property) {
      if (!holds) {
        throw new AssertionError("violated: " + property + ", after " + trace);
      }
    }
  }
}
