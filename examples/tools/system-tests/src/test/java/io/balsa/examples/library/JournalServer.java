package io.balsa.examples.library;

import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import io.balsa.raft.transport.netty.NettyNetwork;
import io.balsa.raft.transport.netty.PeerIdentity;
import io.balsa.raft.transport.netty.tls.CertificateNames;
import io.balsa.raft.transport.netty.tls.ReloadingTls;
import io.balsa.raft.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.util.Optional;
import java.util.StringJoiner;

/** A server with TLS and an archive, whose one group keeps all of its commands on RocksDB. */
final class JournalServer {
  static final String GROUP = "journal";

  private JournalServer() {}

  /** Appends each command, and returns its position. A query returns all of them as lines. */
  static final class Journal extends RocksStateMachine<Bytes> {
    private static final Bytes COUNT = Bytes.utf8("count");

    Journal(Path directory) {
      super(directory);
    }

    @Override
    protected Bytes apply(Batch db, Bytes command) {
      long position = count(db);
      db.put(Bytes.ofLong(position), command);
      db.put(COUNT, Bytes.ofLong(position + 1));
      return Bytes.ofLong(position);
    }

    @Override
    protected Bytes query(View db, Bytes query) {
      StringJoiner lines = new StringJoiner("\n");
      for (long position = 0; position < count(db); position++) {
        lines.add(db.get(Bytes.ofLong(position)).orElseThrow().toUtf8());
      }
      return Bytes.utf8(lines.toString());
    }

    static long count(View db) {
      return db.get(COUNT).map(row -> row.getLong(0)).orElse(0L);
    }
  }

  static ReloadingTls tls(Path root, String name) {
    return ReloadingTls.load(
        TlsSettings.builder()
            .certificate(root.resolve(name + ".pem"), root.resolve(name + ".key"))
            .trustedAuthorities(root.resolve("ca.pem"))
            .build());
  }

  /** The arguments are the directory of the test, the name of the host, and the seeds. */
  public static void main(String[] args) {
    Path root = Path.of(args[0]);
    RaftServer.builder(args[1], root.resolve(args[1]), args[2])
        .group(GROUP, Journal::new)
        .network(NettyNetwork.tls(tls(root, args[1]), PeerIdentity.commonName()))
        .allowAdministration(
            client -> client.flatMap(CertificateNames::commonName).equals(Optional.of("admin")))
        .logStore(path -> FileLogStore.on(Disk.ofSystem(), path, 1 << 20))
        .archive(root.resolve("archive"))
        // The log is kept short, so that new replicas need snapshots.
        .refillEmptyDirectory()
        .config(RaftConfig.builder().snapshotEveryEntries(20).keepEntries(5).build())
        .start();
  }
}
