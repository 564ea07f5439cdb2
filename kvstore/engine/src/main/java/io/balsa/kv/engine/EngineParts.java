package io.balsa.kv.engine;

import io.balsa.kv.admin.LogControl;
import io.balsa.kv.load.FolderCounters;
import io.balsa.kv.maintenance.Volume;
import io.balsa.kv.members.MemberList;
import io.balsa.kv.model.DataOrigin;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.RestoredClusterId;
import io.balsa.kv.proto.admin.Observations;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.PeerNetwork;
import io.balsa.kv.request.Replica;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.state.KvResult;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.EventSource;
import io.balsa.raft.RaftNode;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * What an {@link Engine} runs on. The creator closes these components after the engine.
 *
 * @param known the members that this member knew before it read its log
 * @param events the history that watches read: that of the state, unless a test injects faults
 * @param node created with the state as its state machine, but not started
 * @param replica serves the requests of clients: the node, unless a test injects faults
 * @param comparisonPause the time between two comparisons of the members' states
 * @param roundTrips receives the round-trip times to the other members
 * @param surroundings returns the observations of the certificates, the settings and the process; never blocks
 * @param beforeReady called once, when the member has caught up; the member serves clients only after the result has completed
 * @param portFeatures further features that belong to a transport, such as gRPC's health service
 */
public record EngineParts(
    MemberId self,
    long clusterId,
    DataOrigin origin,
    MemberList known,
    RaftRuntime runtime,
    int processors,
    KvStateMachine state,
    EventSource events,
    RaftNode<KvResult> node,
    Replica replica,
    PeerNetwork network,
    ClientMemory memory,
    List<Volume> volumes,
    FolderCounters folders,
    Optional<LogControl> logControl,
    Duration comparisonPause,
    BiConsumer<MemberId, Duration> roundTrips,
    Supplier<Observations> surroundings,
    Supplier<CompletableFuture<Void>> beforeReady,
    List<Feature> portFeatures) {
  /** Returns the id in the headers of responses. It differs from {@link #clusterId} only in a restored cluster. */
  long headerClusterId() {
    return RestoredClusterId.complete(clusterId, node.identity().cluster());
  }
}
