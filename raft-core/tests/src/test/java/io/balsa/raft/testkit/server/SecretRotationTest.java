package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which disks get the secret that follows the removal of a host. */
final class SecretRotationTest {
  private static final Path FILE = Servers.DATA.resolve("secrets");

  private final World world = new World(Long.getLong("sim.first", 1));
  private final Servers servers = new Servers(world);

  @AfterEach
  void closeWorld() {
    world.close();
  }

  @Test
  void allHostsButTheRemovedOneLearnTheNewSecret() throws IOException {
    servers.declaredGroups = List.of();
    Servers.FIRST.forEach(servers::start);
    servers.admin().bootstrap();
    servers.awaitReady();
    servers.grow("n4", "n5");
    assertThat(secretsOf("n1")).isEqualTo(Bytes.EMPTY);

    remove("n5");
    world.sleep(World.SECOND);
    servers.crash("n1", "n2", "n3", "n4"); // The next leader must complete the change.
    List.of("n1", "n2", "n4").forEach(servers::start);
    world.sleep(30 * World.SECOND);
    Bytes second = secretsOf("n1");
    assertThat(second).isNotEqualTo(Bytes.EMPTY);
    assertThat(secretsOf("n5")).isEqualTo(Bytes.EMPTY);

    servers.start("n3");
    servers.awaitReady();
    remove("n4");
    world.sleep(30 * World.SECOND);
    assertThat(secretsOf("n4")).isEqualTo(second);
    assertThat(secretsOf("n3")).isEqualTo(secretsOf("n1")).isNotEqualTo(second);
  }

  private void remove(String host) {
    servers.admin().removeHost(host);
    servers.awaitReady();
  }

  private Bytes secretsOf(String host) throws IOException {
    Disk disk = servers.disk(host).copy();
    return disk.exists(FILE) ? Bytes.wrap(disk.read(FILE)) : Bytes.EMPTY;
  }
}
