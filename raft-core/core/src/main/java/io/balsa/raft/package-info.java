/**
 * Runs replicas of a state machine. Start here.
 *
 * <p>Every process of an application starts a {@link io.balsa.raft.RaftNode} with the same state machine, proposes
 * commands, and reads the state:
 *
 * <pre>{@code
 * // Starts the node of this process. Every process uses its own id and directory.
 * public static RaftNode<Long> start(
 *     Counter counter, NodeId self, Map<NodeId, InetSocketAddress> addresses, Path data) {
 *   return RaftNode.builder(self, counter)
 *       .initialVoters(addresses.keySet()) // they wait for one call of bootstrap()
 *       .transport(NettyTransport.between(self, addresses))
 *       .logStore(FileLogStore.at(data.resolve("log")))
 *       .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots")))
 *       .start();
 * }
 *
 * // Adds on any node. The outcome is Committed, Refused or Rejected (no effect), or Unknown (may take effect).
 * public static Outcome<Long> add(RaftNode<Long> node, long amount) {
 *   return node.propose(Bytes.ofLong(amount)).join();
 * }
 *
 * // Returns the current number, on any node.
 * public static long read(RaftNode<Long> node, Counter counter) {
 *   return node.query(ReadMode.LINEARIZABLE, () -> counter.value).join();
 * }
 * }</pre>
 *
 * <p>The {@link io.balsa.raft.Outcome} of a proposal tells whether the command has taken effect. A
 * {@link io.balsa.raft.ReadMode} determines how recent the state is that a query sees. {@link io.balsa.raft.RaftHost}
 * runs the replicas of many groups in one process, with the same threads and files.
 *
 * <p>Next, write the state machine: {@link io.balsa.raft.spi}.
 *
 * <p>All types are thread-safe. The package depends on {@code driver}, {@code spi}, {@code message} and
 * {@code model}.
 */
@NullMarked
package io.balsa.raft;

import org.jspecify.annotations.NullMarked;
