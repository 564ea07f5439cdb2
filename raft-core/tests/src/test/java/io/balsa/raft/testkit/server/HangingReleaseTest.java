package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.testkit.server.Servers.Counter;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A release whose code hangs while a host rehearses its finalization, or asks for its version. */
@Tag("slow")
final class HangingReleaseTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final List<String> rehearsed = new ArrayList<>();
  private List<String> groups = List.of("a", "b");

  @AfterEach
  void closeWorld() {
    world.close();
  }

  /** @param counters by host and group */
  private void declare(BiFunction<String, String, Counter> counters) {
    servers.declaredGroups = List.of();
    servers.settings =
        (host, builder) ->
            groups.forEach(group -> builder.group(group, directory -> counters.apply(host, group)));
  }

  private void hangInFirstRehearsal(String group) {
    rehearsed.add(group);
    if (rehearsed.size() == 1) {
      world.join(released);
    }
  }

  @Test
  void overdueRehearsalIsNamedAndLetsTheNextOneBegin() {
    declare((host, group) -> new Counter().withVersion(1));
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    declare((host, group) ->
        new Counter().withVersion(2).runningInRehearsals(() -> hangInFirstRehearsal(group)));
    FIRST.forEach(servers::restart);
    servers.awaitReady();

    assertThatThrownBy(servers.admin()::finalizeUpgrade)
        .hasMessageContaining(
            "the group %s (%s) hasn't finished", rehearsed.get(0), Counter.class.getName());

    assertThat(rehearsed).contains("a", "b").containsOnlyOnce(rehearsed.get(0));
    released.complete(true);
    servers.admin().finalizeUpgrade();
    assertThat(rehearsed).hasSize(6);
  }

  @Test
  void slowRehearsalsDoNotPileUpInTheHeap() {
    groups = List.of("a", "b", "c");
    declare((host, group) -> new Counter().withVersion(1));
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    declare((host, group) ->
        new Counter()
            .withVersion(2)
            .runningInRehearsals(() -> {
              rehearsed.add(host);
              world.join(released);
            }));
    FIRST.forEach(servers::restart);
    servers.awaitReady();

    assertThatThrownBy(servers.admin()::finalizeUpgrade).hasMessageContaining("hasn't finished");
    world.sleep(30 * World.SECOND);

    assertThat(rehearsed).containsExactly("n1", "n1");
  }

  @Test
  void hangingProbeDelaysOnlyItsGroupWhichGetsTheLowestVersion() {
    declare((host, group) -> {
      boolean isOld = host.equals("n3") && group.equals("a");
      if (isOld) {
        world.join(released);
      }
      return new Counter().withVersion(isOld ? 1 : 2);
    });
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();

    // n3 still opens two groups: b, and the group of the locks.
    assertThat(world.await(() -> servers.stored("n3") == 2, 30 * World.SECOND)).isTrue();
    assertThat(servers.add("b", 1)).isEqualTo(1);
    assertThat(servers.admin().status().pending())
        .anyMatch(text -> text.startsWith("n3: it can't open a state machine for a"));

    released.complete(true);
    servers.awaitReady();
    assertThat(servers.status("a").versions().finalized()).isEqualTo(1);
  }
}
