package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Since;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The first version of a declared group, and finalizations that fail, in virtual time. */
@Timeout(60)
@Tag("slow")
final class FinalizationTest {
  private static final Duration SETTLE = Duration.ofSeconds(10);

  private final ManualCluster cluster = new ManualCluster();
  private String flaw = "";

  interface Tally {
    int add();
  }

  record State(int count, @Since(2) int bonus) {}

  private final class Count implements Tally, Savable<State> {
    private int count;

    @Override
    public int add() {
      return ++count;
    }

    @Override
    public State save() {
      if (flaw.equals("save") && count > 0) {
        throw new StackOverflowError("expected by the test");
      }
      return new State(count, 0);
    }

    @Override
    public void load(State saved) {
      count = 0;
      if (flaw.equals("load") && saved.count() > 0) {
        throw new IllegalStateException("expected by the test");
      } else if (!flaw.equals("loss")) {
        count = saved.count();
      }
    }
  }

  private Function<Path, StateMachine<Bytes>> tallies(int version) {
    return ReplicatedObject.hosting(Tally.class, () -> new Count(), Codec.json(), version);
  }

  private Consumer<RaftServer.Builder> release(int version) {
    return builder ->
        builder
            .group("g", tallies(version))
            .group("idle", tallies(version))
            .importedGroup("old", tallies(version));
  }

  private RaftAdmin admin() {
    return cluster.server("a").admin();
  }

  private int add(String group) {
    var tally = ReplicatedObject.of(cluster.server("a").group(group), Tally.class);
    return cluster.runtime.join(tally.async(Tally::add));
  }

  private int versionOf(String group) {
    return cluster.node("a", group).status().membership().version();
  }

  private void upgrade(String host) {
    cluster.start(host, release(2));
    admin().awaitReady(SETTLE);
  }

  private void upgradeWith(String newFlaw) {
    cluster.install(release(1), "a");
    add("g");
    upgrade("a");
    flaw = newFlaw;
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "save", "loss"})
  void failedRehearsalFinalizesNoGroup(String newFlaw) {
    upgradeWith(newFlaw);

    assertThatThrownBy(admin()::finalizeUpgrade)
        .hasMessageContainingAll("the group g ", "the state of Tally");

    assertThat(List.of(versionOf("g"), versionOf("idle"))).containsOnly(1);
    assertThat(add("g")).isEqualTo(2);
    flaw = "";
    admin().finalizeUpgrade();
    assertThat(List.of(versionOf("g"), versionOf("idle"))).containsOnly(2);
    assertThat(add("g")).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "save", "loss"})
  void objectKeepsItsStateIfTheFinalizationCannotReloadIt(String newFlaw) {
    upgradeWith(newFlaw);

    var _ = cluster.node("a", "g").finalizeUpgrade();
    cluster.runtime.advance(SETTLE);

    assertThat(versionOf("g")).isEqualTo(2);
    assertThat(add("g")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void newGroupHasTheLowestDeclaredVersionWhileAHostIsDown(int lowest) {
    cluster.install(builder -> {}, "a", "b", "c");
    upgrade("a");
    cluster.start("c", release(lowest));
    cluster.runtime.advance(SETTLE);
    cluster.stop("c");

    cluster.start("b", release(2));
    cluster.runtime.advance(SETTLE);

    assertThat(versionOf("g")).isEqualTo(lowest);
  }

  @Test
  void eachReplicaRehearses() {
    Supplier<Tally> inSmallHeap =
        () -> {
          if (flaw.equals("heap")) {
            throw new OutOfMemoryError("expected by the test");
          }
          return new Count();
        };
    cluster.install(builder -> builder.group("g", tallies(1)), "a", "b");
    cluster.start("a", builder -> builder.group("g", tallies(2)));
    cluster.start(
        "b",
        builder ->
            builder.group(
                "g", ReplicatedObject.hosting(Tally.class, inSmallHeap, Codec.json(), 2)));
    cluster.awaitReady("a");
    flaw = "heap";

    assertThatThrownBy(admin()::finalizeUpgrade)
        .hasMessageContainingAll("the group g ", "on b", "OutOfMemoryError");

    assertThat(add("g")).isEqualTo(1);
    flaw = "";
    admin().finalizeUpgrade();
    assertThat(versionOf("g")).isEqualTo(2);
  }

  @Test
  void deletedGroupBeginsAgainWithTheVersionThatWasFinalizedMeanwhile() {
    cluster.install(release(1), "a");
    admin().deleteGroup("g");
    upgrade("a");
    admin().finalizeUpgrade();

    admin().createGroup("g");

    add("g");
    assertThat(versionOf("g")).isEqualTo(2);
  }

  @Test
  void importWaitsForTheFinalization() {
    cluster.install(builder -> builder.importedGroup("old", tallies(1)), "a", "b");
    upgrade("a");
    assertThatThrownBy(admin()::finalizeUpgrade)
        .hasMessageContaining("[b] have an older version of old");
    upgrade("b");
    assertThatThrownBy(() -> cluster.server("a").importGroup("old", tallies(2)))
        .hasMessageContaining("finalize the upgrade");

    admin().finalizeUpgrade();

    assertThat(cluster.server("a").importGroup("old", tallies(2))).isTrue();
    assertThat(versionOf("old")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void importNeedsTheVersionOfItsGroup(int other) {
    cluster.install(release(2), "a");

    assertThatThrownBy(() -> cluster.server("a").importGroup("old", tallies(other)))
        .hasMessageContaining("the imported state machine has version " + other);

    assertThat(cluster.server("a").importGroup("old", tallies(2))).isTrue();
  }

  @Test
  void groupBeginsOnceItsStateMachineCanBeOpened() {
    cluster.install(builder -> {}, "a");
    flaw = "open";
    Function<Path, StateMachine<Bytes>> machines =
        directory -> {
          if (flaw.equals("open")) {
            throw new IllegalStateException("expected by the test");
          }
          return tallies(2).apply(directory);
        };
    cluster.start("a", builder -> builder.group("g", machines));
    cluster.runtime.advance(SETTLE);
    assertThat(admin().status().pending().toString()).contains("expected by the test");
    assertThat(cluster.server("a").whyNotReady().orElseThrow()).contains("expected by the test");

    flaw = "";

    admin().awaitReady(SETTLE.multipliedBy(2));
    assertThat(versionOf("g")).isEqualTo(2);
  }
}
