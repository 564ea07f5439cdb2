package io.balsa.raft.testkit.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.RaftNode;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.server.former.FormerFolders;
import io.balsa.raft.testkit.disk.InterceptedDisk;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** An installed cluster of three hosts, with ways to damage the files of n3 and to fill its disk. */
abstract class RepairFixture {
  final World world = new World(1);
  final Servers servers = new Servers(world);
  final Map<String, RaftNode<?>> replicasOfN3 = new HashMap<>();

  @BeforeEach
  void install() {
    world.onLoggedFailure(failure -> {});
    servers.refillsEmptyDirectories = false;
    servers.settings =
        (host, builder) ->
            builder.onOpen(host.equals("n3") ? replicasOfN3::put : (group, node) -> {});
    servers.install();
  }

  @AfterEach
  void closeWorld() {
    world.close();
  }

  void damage(String suffix) {
    servers.crash("n3");
    assertThat(servers.disk("n3").flipBit(file -> file.toString().endsWith(suffix))).isPresent();
  }

  /** Takes a snapshot of the group on n3, and returns the path of its file. */
  String takeSnapshot(String group) {
    servers.add(group, 0);
    RaftNode<?> node = Objects.requireNonNull(replicasOfN3.get(group));
    world.join(node.takeSnapshot());
    return "/data/snapshots/" + node.status().group().value() + ".snapshot";
  }

  List<String> files(String directory) throws IOException {
    return servers.disk("n3").files().list(Servers.DATA.resolve(directory));
  }

  /** Returns the files in one part of the only copy that n3 has kept of all its replicas for this reason. */
  List<String> formerFiles(Reason reason, Part part) throws IOException {
    FormerFolders folders = new FormerFolders(servers.disk("n3").files(), Servers.DATA);
    List<FormerFolder> copies =
        folders.list().stream().filter(copy -> copy.reason() == reason).toList();
    assertThat(copies).hasSize(1);
    return files("superseded/" + copies.getFirst().name() + "/" + part.directory());
  }

  /** Makes the disk of n3 too full for a copy of its replica of the group, until the returned flag is set. */
  AtomicBoolean refuseCopiesOf(String group) {
    String copy = Objects.requireNonNull(replicasOfN3.get(group)).status().group() + ".tmp";
    AtomicBoolean hasRoom = new AtomicBoolean();
    wrapMounts(disk ->
        new InterceptedDisk(disk) {
          @Override
          protected boolean intercept(Call call) throws IOException {
            if (call == Call.EXTEND
                && !hasRoom.get()
                && disk.exists(Servers.DATA.resolve("superseded").resolve(copy))) {
              throw new IOException("No space left on device");
            }
            return false;
          }
        });
    return hasRoom;
  }

  /** Makes disks too full for a rename to a path with this part, until the returned flag is set. */
  AtomicBoolean refuseNewNames(String... parts) {
    AtomicBoolean hasRoom = new AtomicBoolean();
    wrapMounts(disk ->
        new InterceptedDisk(disk) {
          @Override
          protected boolean intercept(Call call) {
            return false;
          }

          @Override
          public void rename(Path from, Path to) throws IOException {
            if (Stream.of(parts).anyMatch(to.toString()::contains) && !hasRoom.get()) {
              throw new IOException("No space left on device");
            }
            super.rename(from, to);
          }
        });
    return hasRoom;
  }

  /** Makes disks refuse changes to the records of replicas, as a full one with copy on write does, until the returned flag is set. */
  AtomicBoolean refuseRecords() {
    AtomicBoolean hasRoom = new AtomicBoolean();
    wrapMounts(disk ->
        new InterceptedDisk(disk) {
          @Override
          protected boolean intercept(Call call) {
            return false;
          }

          @Override
          public File open(Path file, Access access) throws IOException {
            if (access == Access.WRITE
                && file.startsWith(Servers.DATA.resolve("replicas"))
                && !hasRoom.get()) {
              throw new IOException("No space left on device");
            }
            return super.open(file, access);
          }
        });
    return hasRoom;
  }

  /** Adds a layer to the disks of the hosts that start later. */
  private void wrapMounts(UnaryOperator<Disk> layer) {
    UnaryOperator<Disk> former = servers.mounts;
    servers.mounts = disk -> layer.apply(former.apply(disk));
  }
}
