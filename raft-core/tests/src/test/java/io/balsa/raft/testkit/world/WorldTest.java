package io.balsa.raft.testkit.world;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Scheduling, blocking and the faults of processes. */
final class WorldTest {
  private final World world = new World(1, Set.of("preemption"));
  private final SimProcess process = world.newProcess("a");
  private final RaftRuntime.Lane lane = process.lane("lane");
  private final List<String> seen = new ArrayList<>();

  @AfterEach
  void close() {
    world.close();
  }

  private Runnable see(String what) {
    return () -> seen.add(what + "@" + world.now() / SECOND);
  }

  @Test
  void seedChoosesOrderBetweenLanesButNotWithinOne() {
    List<String> orders = LongStream.range(0, 50).mapToObj(WorldTest::order).toList();

    assertThat(orders).containsOnly("12x", "1x2", "x12");
    assertThat(LongStream.range(0, 50).mapToObj(WorldTest::order)).isEqualTo(orders);
  }

  private static String order(long seed) {
    StringBuilder order = new StringBuilder();
    try (World other = new World(seed)) {
      SimProcess racing = other.newProcess("a");
      racing.io().execute(() -> order.append("1"));
      racing.io().execute(() -> order.append("2"));
      racing.spawn(() -> order.append("x"));
      other.sleep(SECOND);
    }
    return order.toString();
  }

  @Test
  void blockedTaskHoldsOnlyItsOwnLane() {
    lane.execute(() -> world.sleep(2 * SECOND));
    lane.execute(see("lane"));
    process.io().schedule(Duration.ofSeconds(1), () -> world.sleep(4 * SECOND));
    process.io().schedule(Duration.ofSeconds(3), see("io"));

    world.sleep(4 * SECOND);
    assertThat(seen).containsExactly("lane@2");
    world.sleep(4 * SECOND);
    assertThat(seen).containsExactly("lane@2", "io@5");
  }

  @Test
  void crashAndCloseUnwindBlockedTasks() {
    for (SimProcess each : List.of(process, world.newProcess("b"))) {
      each.spawn(() -> {
        try {
          each.join(new CompletableFuture<>());
        } finally {
          see(each.host()).run();
          each.spawn(see("revived"));
        }
      });
    }
    world.after(SECOND, process::crash);

    world.sleep(3 * SECOND);
    world.close();

    assertThat(seen).containsExactly("a@1", "b@3");
  }

  @Test
  void pauseHoldsAllLanesAndStallOnlyOne() {
    process.pause(SECOND);
    process.stall("lane", 3 * SECOND);
    lane.execute(see("lane"));
    process.spawn(see("main"));

    lane.close();

    assertThat(seen).containsExactly("main@1", "lane@3");
  }

  @Test
  void timersFollowTheClockOfTheirProcess() {
    RaftRuntime.Timer timer = lane.repeat(Duration.ofSeconds(10), see("tick"));
    process.jumpClock(6 * SECOND);
    process.setClockDrift(1_000_000);
    world.after(8 * SECOND, timer::cancel);

    world.sleep(30 * SECOND);

    assertThat(seen).containsExactly("tick@2", "tick@7");
  }

  @Test
  void exceptionOfTaskEndsTheRun() {
    RuntimeException failure = new IllegalStateException();
    lane.execute(() -> {
      throw failure;
    });
    lane.execute(see("later"));

    assertThatThrownBy(() -> world.sleep(SECOND)).isSameAs(failure);
    assertThat(seen).isEmpty();
  }

  @Test
  void endlessJoinFailsTheRunEvenIfItsErrorIsSwallowed() {
    var _ = CompletableFuture.runAsync(() -> process.join(new CompletableFuture<>()), lane);

    assertThatThrownBy(() -> world.sleep(1_000 * SECOND)).hasMessageContaining("has blocked");
  }

  @Test
  void scriptMayThrowTheFailureThatItHasReported() {
    assertThatThrownBy(() -> world.runAndClose(() -> world.join(new CompletableFuture<>())))
        .hasMessageContaining("has blocked");
  }

  @Test
  void livelockFailsTheRun() {
    spin();

    assertThatThrownBy(() -> world.sleep(MILLI)).hasMessageContaining("livelock");
  }

  private void spin() {
    world.after(0, this::spin);
  }
}
