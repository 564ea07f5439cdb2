/** Continuous backup of Raft groups, and their restore. Start with {@link io.balsa.raft.archive.Archiver}. */
module io.balsa.raft.archive {
  requires transitive io.balsa.raft;
  requires org.slf4j;
  requires static org.jspecify;

  exports io.balsa.raft.archive;
}
