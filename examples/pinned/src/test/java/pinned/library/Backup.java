package pinned.library;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveVerifier;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.s3.S3ObjectStore;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.session.SessionStateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import pinned.library.ReplicatedObjects.OrderBook;
import pinned.library.ReplicatedObjects.Orders;

/** The code of docs/library/backup.md. */
final class Backup {
  static void archive(RaftServer.Builder builder, String url, Bytes key) {
    S3ObjectStore s3 = S3ObjectStore.at(URI.create(url)); // s3://backups/shop?region=eu-west-1
    Function<String, Archive> archives = group -> new Archive(s3.folder(group), Optional.of(key));
    builder.archive(archives, ArchiverConfig.DEFAULT);
  }

  static void verify(Function<String, Archive> archives, Path emptyDirectory) throws IOException {
    var orders = ReplicatedObject.hosting(Orders.class, OrderBook::new).apply(emptyDirectory);
    var scratch = SessionStateMachine.of(orders, ResultCodec.BYTES); // as a RaftServer wraps it
    Instant yesterday = Instant.now().minus(Duration.ofDays(1));

    var report = ArchiveVerifier.of(scratch).verify(archives.apply("orders"), yesterday);
    if (!report.problems().isEmpty()) {
      throw new IllegalStateException("the backup has problems: " + report.problems());
    }
  }
}
