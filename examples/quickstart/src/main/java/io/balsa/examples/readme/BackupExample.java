package io.balsa.examples.readme;

import io.balsa.examples.readme.OrdersExample.OrderBook;
import io.balsa.examples.readme.OrdersExample.Orders;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveVerifier;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.s3.S3ObjectStore;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;

/** Archives a server in S3, and verifies the archive. docs/library/backup.md contains the code between the markers. */
final class BackupExample {
  private BackupExample() {}

  static Function<String, Archive> archiveInS3(RaftServer.Builder builder, String url, Bytes key) {
    // example:s3
    S3ObjectStore s3 = S3ObjectStore.at(URI.create(url)); // s3://backups/shop?region=eu-west-1
    Function<String, Archive> archives = group -> new Archive(s3.folder(group), Optional.of(key));
    builder.archive(archives, ArchiverConfig.DEFAULT);
    // example:end
    return archives;
  }

  static void verify(Function<String, Archive> archives, Path emptyDirectory) throws IOException {
    // example:verify-archive
    var orders = ReplicatedObject.hosting(Orders.class, OrderBook::new).apply(emptyDirectory);
    var scratch = SessionStateMachine.of(orders, ResultCodec.BYTES); // as a RaftServer wraps it
    Instant yesterday = Instant.now().minus(Duration.ofDays(1));

    var report = ArchiveVerifier.of(scratch).verify(archives.apply("orders"), yesterday);
    if (!report.problems().isEmpty()) {
      throw new IllegalStateException("the backup has problems: " + report.problems());
    }
    // example:end
  }
}
