package io.balsa.raft.testkit.server;

import static io.balsa.raft.testkit.server.Servers.FIRST;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.server.problem.Cause;
import io.balsa.raft.server.problem.Problem;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A declared group serves, or its hosts say why not. */
@Tag("slow")
final class DeclaredGroupsTest {
  private static final Duration RETENTION = Duration.ofSeconds(60);

  private final World world = new World(1);
  private final Servers servers = new Servers(world);

  @BeforeEach
  void install() {
    servers.declaredGroups = List.of("a");
    servers.settings = (host, builder) -> builder.retention(RETENTION);
    FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    servers.add("a", 7);
  }

  @AfterEach
  void closeWorld() {
    world.close();
  }

  private void deploy(List<String> hosts, String... groups) {
    servers.declaredGroups = List.of(groups);
    for (String host : hosts) {
      servers.awaitReady();
      servers.restart(host);
    }
    world.sleep(5 * World.SECOND);
  }

  private void assertExplained(String group, Cause cause, boolean isReady) {
    var status = servers.admin().status();
    assertThat(status.diagnosis()).extracting(Problem::cause).containsExactly(cause);
    assertThat(status.isReady()).isEqualTo(isReady);
    assertThat(servers.server("n1").unhealthyGroups())
        .containsEntry(group, status.problems().getFirst());
    assertThat(servers.server("n1").whyNotReady()).isEmpty();
  }

  private void outwaitRetention() {
    world.sleep(RETENTION.toNanos() + 10 * World.SECOND);
  }

  @Test
  void deletedGroupStaysDeletedWhileItIsDeclared() {
    servers.admin().deleteGroup("a");
    outwaitRetention();
    deploy(FIRST, "a");

    assertExplained("a", Cause.GROUP_DELETED, true);
  }

  @Test
  void groupThatIsDeclaredAgainKeepsItsDataUntilTheAdministratorChooses() {
    servers.admin().deleteGroup("a");
    deploy(FIRST);
    deploy(FIRST, "a");
    outwaitRetention();

    assertExplained("a", Cause.GROUP_REDECLARED, false);
    servers.admin().undeleteGroup("a");
    assertThat(servers.add("a", 0)).isEqualTo(7);

    servers.admin().deleteGroup("a");
    servers.awaitReady();
  }

  @Test
  void groupThatIsDeclaredAgainAfterItsDataHasExpiredBeginsEmpty() {
    servers.admin().deleteGroup("a");
    deploy(FIRST);
    outwaitRetention();
    deploy(FIRST, "a");

    assertThat(servers.add("a", 1)).isEqualTo(1);
  }

  @Test
  void groupThatOnlySomeHostsDeclareNamesTheOthers() {
    deploy(List.of("n1"), "a", "b");

    assertExplained("b", Cause.GROUP_UNDECLARED, true);
    assertThat(servers.admin().status().diagnosis().getFirst().hosts()).containsExactly("n2", "n3");
  }

  @Test
  void groupThatWaitsForItsImportIsNamed() {
    servers.settings = (host, builder) -> builder.importedGroup("b", any -> new Servers.Counter());
    deploy(FIRST, "a");

    assertExplained("b", Cause.IMPORT_MISSING, true);
  }
}
