package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the backup of docs/library/backup.md. */
@Tag("slow")
@Timeout(120)
class BackupExampleTest {
  @Test
  void archiveInS3PassesUntilItIsDamaged(@TempDir Path dir, @TempDir Path scratch)
      throws Exception {
    try (FakeS3 s3 = new FakeS3()) {
      var builder = RaftServer.builder("n1", dir, "n1=n1").network(new MemoryNetwork());
      var archives = BackupExample.archiveInS3(builder, s3.url("shop"), Bytes.utf8("k".repeat(32)));
      // Load the AWS SDK with a first request. On a busy machine, loading it can take longer than
      // the server waits for a listing.
      assertThat(archives.apply("orders").timelineIds()).isEmpty();
      try (RaftServer server = OrdersExample.host(builder)) {
        server.admin().bootstrap();
        assertThat(OrdersExample.orderTwice(server, "key")).containsExactly(1L, 1L);
        Objects.requireNonNull(server.archivers().get("orders")).flush().get();
      }
      BackupExample.verify(archives, scratch);

      s3.objects.replaceAll(
          (key, object) -> key.startsWith("shop/orders/parts/") ? new byte[1] : object);
      assertThatThrownBy(() -> BackupExample.verify(archives, scratch))
          .hasMessageContainingAll("the backup has problems", "parts/");
    }
  }
}
