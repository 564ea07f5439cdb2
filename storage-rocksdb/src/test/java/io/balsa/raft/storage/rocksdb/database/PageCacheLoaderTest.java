package io.balsa.raft.storage.rocksdb.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;

final class PageCacheLoaderTest {
  @TempDir Path root;

  private void write(String file, String content) throws IOException {
    Files.createDirectories(root.resolve(file).resolveSibling(""));
    Files.writeString(root.resolve(file), content + "\n");
  }

  @Test
  void availableMemoryIsTheLeastOfMachineAndControlGroups() throws IOException {
    assertThat(AvailableMemory.bytes(root)).isZero();
    write("proc/meminfo", "MemFree: 1 kB\nMemAvailable:    4 kB");
    write("proc/self/cgroup", "4:memory:/not/mounted\n0::/pod/member");
    write("sys/fs/cgroup/pod/member/memory.max", "max");
    assertThat(AvailableMemory.bytes(root)).isEqualTo(4096);
    write("sys/fs/cgroup/pod/memory.max", "3000");
    write("sys/fs/cgroup/pod/memory.current", "1000");
    assertThat(AvailableMemory.bytes(root)).isEqualTo(2000);
    write("sys/fs/cgroup/memory/memory.limit_in_bytes", "500");
    write("sys/fs/cgroup/memory/memory.usage_in_bytes", "400");
    assertThat(AvailableMemory.bytes(root)).isEqualTo(100);
  }

  @Test
  void pageCacheOfAControlGroupCountsAsAvailable() throws IOException {
    write("proc/meminfo", "MemAvailable:    4 kB");
    write("proc/self/cgroup", "4:memory:/\n0::/");
    write("sys/fs/cgroup/memory.high", "3000");
    write("sys/fs/cgroup/memory.current", "3000");
    write("sys/fs/cgroup/memory.stat", "anon 900\nshmem 100\nactive_file 500\ninactive_file 1500");
    assertThat(AvailableMemory.bytes(root)).isEqualTo(2000);
    write("sys/fs/cgroup/memory/memory.limit_in_bytes", "500");
    write("sys/fs/cgroup/memory/memory.usage_in_bytes", "500");
    write(
        "sys/fs/cgroup/memory/memory.stat",
        "active_file 1\ntotal_active_file 100\ntotal_inactive_file 200");
    assertThat(AvailableMemory.bytes(root)).isEqualTo(300);
  }

  @Test
  void otherColumnFamiliesArePreloadedOnlyIfAllFilesFit() throws Exception {
    RocksDB.loadLibrary();
    Database database =
        new Database(
            root.resolve("db"),
            true,
            new DBOptions(),
            List.of(
                new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY),
                new ColumnFamilyDescriptor(new byte[] {1})));
    try (PageCacheLoader loader = new PageCacheLoader(database)) {
      for (byte i = 0; i < 2; i++) {
        database.db().put(database.column(i), new byte[] {i}, new byte[1]);
        database.flush();
      }
      ColumnFamilyHandle first = database.column(0);
      List<Path> all = loader.select(first, Long.MAX_VALUE);
      assertThat(all).hasSize(2).isSorted();
      assertThat(loader.select(first, Files.size(all.get(0)))).containsExactly(all.get(0));
      assertThat(loader.select(first, 1)).isEmpty();
    } finally {
      database.release();
    }
  }
}
