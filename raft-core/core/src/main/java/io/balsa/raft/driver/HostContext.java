package io.balsa.raft.driver;

import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.SnapshotStore;
import java.util.function.LongSupplier;

/**
 * The shared components of a host.
 *
 * @param clock monotonic nanoseconds since the host's start; never negative, so that deadlines can be compared with
 *     {@code <}
 */
record HostContext(
    NodeId self,
    RaftConfig config,
    LongSupplier clock,
    HostMemory memory,
    Inbox inbox,
    PeerSender peerSender,
    HostPeers peers,
    LogWriter writer,
    ApplyThreads applyThreads,
    HostExecutors executors,
    SnapshotRateLimiter snapshotRate,
    LogStore logStore,
    SnapshotStore snapshotStore,
    FatalErrorHandler failStop) {}
