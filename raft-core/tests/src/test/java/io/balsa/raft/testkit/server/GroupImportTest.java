package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.testkit.server.Servers.Counter;
import io.balsa.raft.testkit.world.World;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Groups that begin from existing data. */
@Tag("slow")
final class GroupImportTest {
  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @BeforeEach
  void install() {
    servers.settings = (host, builder) -> builder.importedGroup("old", directory -> new Counter());
    servers.install();
  }

  private CompletableFuture<Boolean> load(String host, String group, long value) {
    return servers.on(
        host, server -> server.importGroup(group, directory -> Counter.startingAt(value)));
  }

  @Test
  void onlyTheFirstImportCounts() {
    assertThat(world.join(load("n2", "old", 42))).isTrue();
    assertThat(servers.add("old", 1)).isEqualTo(43);
    servers.awaitReady();

    assertThat(world.join(load("n2", "old", 7))).isFalse();
    assertThatThrownBy(() -> world.join(load("n1", "old", 8)))
        .hasMessageContaining("for the data of n2");
    assertThatThrownBy(() -> world.join(load("n1", "a", 9)))
        .hasMessageContaining("wasn't imported");
    servers.wipe("n2");
    servers.awaitReady();
    assertThat(world.join(load("n2", "old", 10))).isFalse();
    assertThat(servers.add("old", 1)).isEqualTo(44);
  }

  @Test
  void hostOpensAndDeletesOtherGroupsDuringALongImport() {
    CompletableFuture<Void> writing = new CompletableFuture<>();
    CompletableFuture<Void> written = new CompletableFuture<>();
    Counter large =
        Counter.startingAt(42)
            .runningInSnapshots(() -> {
              writing.complete(null);
              world.join(written);
            });
    var imported = servers.on("n2", server -> server.importGroup("old", directory -> large));
    world.join(writing);
    CompletableFuture<Boolean> rival = load("n2", "old", 7);

    servers.admin().deleteGroup("a");
    servers.admin().createGroup("a");
    world.sleep(5 * World.SECOND);
    assertThat(servers.status("a").ready()).contains("n2");

    written.complete(null);
    assertThat(world.join(imported)).isTrue();
    assertThat(world.join(rival)).isFalse();
    assertThat(servers.add("old", 0)).isEqualTo(42);
  }

  @Test
  void importDoesNotFinalizeAnUpgrade() {
    servers.settings =
        (host, builder) -> builder.groups((name, directory) -> new Counter().withVersion(1), 1);
    servers.restart("n2");
    servers.awaitReady();

    assertThatThrownBy(() -> world.join(load("n2", "t", 1)))
        .hasMessageContaining("finalize the upgrade");
  }

  @Test
  void groupNeverBeginsEmptyAfterAFailedImport() {
    var failed =
        servers.on(
            "n2",
            server ->
                server.importGroup(
                    "old",
                    directory -> {
                      throw new IllegalArgumentException("no such file");
                    }));
    assertThatThrownBy(() -> world.join(failed)).hasMessageContaining("no such file");
    servers.admin().createGroup("old");
    Servers.FIRST.forEach(servers::restart);
    world.sleep(10 * World.SECOND);

    assertThat(servers.admin().status().pending())
        .singleElement()
        .asString()
        .contains("old waits for its import on n2");
    assertThat(Servers.FIRST).allMatch(host -> servers.server(host).whyNotReady().isEmpty());
    assertThat(world.join(load("n2", "old", 42))).isTrue();
    assertThat(servers.add("old", 0)).isEqualTo(42);
  }

  @Test
  void importSurvivesAPowerFailureBeforeEachWrite() {
    Set<Boolean> outcomes = new HashSet<>();
    for (int writes = 1; ; writes++) {
      String group = "t" + writes;
      CompletableFuture<Boolean> crashed = new CompletableFuture<>();
      CompletableFuture<Boolean> first = load("n2", group, 1);
      servers
          .disk("n2")
          .beforeChange(
              writes,
              () -> {
                if (!first.isDone()) {
                  crashed.complete(true);
                  servers.crash("n2");
                }
              });
      world.join(CompletableFuture.anyOf(first, crashed));
      if (!crashed.isDone()) {
        break;
      }
      servers.start("n2");

      boolean isSecond = world.join(load("n2", group, 2));

      outcomes.add(isSecond);
      assertThat(servers.add(group, 0)).isEqualTo(isSecond ? 2 : 1);
      servers.admin().deleteGroup(group);
      servers.awaitReady();
    }
    assertThat(outcomes).hasSize(2);
  }
}
