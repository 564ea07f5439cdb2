/**
 * A server that hosts Raft groups by name, and its client. Start with {@link io.balsa.raft.server.RaftServer}.
 *
 * <p>Protobuf and Micrometer have no module descriptors, but permanent module names, so the compiler's warning about them is
 * suppressed.
 */
@SuppressWarnings("requires-automatic")
module io.balsa.raft.server {
  requires transitive io.balsa.raft;
  requires transitive io.balsa.raft.archive;
  requires com.google.protobuf;
  requires info.picocli;
  requires org.slf4j;
  requires tools.jackson.core;
  requires static micrometer.core;
  requires static org.jspecify;

  exports io.balsa.raft.server;
  exports io.balsa.raft.server.former;
  exports io.balsa.raft.server.problem;

  // Picocli sets options and calls commands by reflection.
  opens io.balsa.raft.server to
      info.picocli;

  // Protobuf prints messages by reflection.
  opens io.balsa.raft.server.wire to
      com.google.protobuf;
}
