/**
 * Balsa's Raft library. Applications use the exported packages; everything else is internal and may change in any
 * release.
 *
 * <p>The qualified exports are for other modules of Balsa. The compiler warns that it can't find these modules, because
 * they are built later. This warning is suppressed.
 */
@SuppressWarnings("module")
module io.balsa.raft {
  requires org.slf4j;
  requires static com.google.errorprone.annotations;
  requires static org.jspecify;

  uses io.balsa.raft.spi.Transport.Network;

  exports io.balsa.raft;
  exports io.balsa.raft.file;
  exports io.balsa.raft.memory;
  exports io.balsa.raft.message;
  exports io.balsa.raft.model;
  exports io.balsa.raft.runtime;
  exports io.balsa.raft.session;
  exports io.balsa.raft.spi;
  exports io.balsa.raft.cgroup to
      io.balsa.kv,
      io.balsa.raft.storage.rocksdb;
  exports io.balsa.raft.comparison to
      io.balsa.raft.server;
  exports io.balsa.raft.expiry to
      io.balsa.raft.server;
  exports io.balsa.raft.failpoint to
      io.balsa.kv,
      io.balsa.kv.cli,
      io.balsa.kv.engine,
      io.balsa.raft.storage.rocksdb;
  exports io.balsa.raft.invariant to
      io.balsa.kv.engine,
      io.balsa.raft.storage.rocksdb,
      io.balsa.raft.testkit,
      io.balsa.raft.transport.netty;
  exports io.balsa.raft.lifecycle to
      io.balsa.kv,
      io.balsa.raft.server,
      io.balsa.raft.storage.rocksdb;
  exports io.balsa.raft.file.disk to
      io.balsa.kv,
      io.balsa.kv.cli,
      io.balsa.kv.engine,
      io.balsa.raft.archive,
      io.balsa.raft.server,
      io.balsa.raft.storage.rocksdb,
      io.balsa.raft.testkit,
      io.balsa.spring;
  exports io.balsa.raft.file.format to
      io.balsa.raft.server,
      io.balsa.raft.storage.rocksdb,
      io.balsa.raft.testkit;
  exports io.balsa.raft.fileset to
      io.balsa.raft.archive,
      io.balsa.raft.testkit;
  exports io.balsa.raft.protocol to
      io.balsa.raft.testkit;
  exports io.balsa.raft.protocol.log to
      io.balsa.raft.server,
      io.balsa.raft.testkit;
  exports io.balsa.raft.protocol.quorum to
      io.balsa.raft.testkit;
  exports io.balsa.raft.protocol.replication to
      io.balsa.kv;
  exports io.balsa.raft.retry to
      io.balsa.kv.engine,
      io.balsa.raft.objects,
      io.balsa.raft.server,
      io.balsa.raft.transport.netty;
}
