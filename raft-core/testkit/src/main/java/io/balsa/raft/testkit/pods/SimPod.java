package io.balsa.raft.testkit.pods;

import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.client.ClientService;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.pods.PodMembership;
import io.balsa.raft.pods.StatefulSet;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.testkit.world.SimDialer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimNetwork;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.SimTransport;
import java.nio.file.Path;
import java.time.Duration;

/** A pod of a StatefulSet in a {@link World}, with the real node, files and {@link PodMembership}. */
public record SimPod(SimProcess process, RaftNode<?> node) {

  /**
   * Starts a process on the volume, and connects the objects. Blocks while the node recovers.
   *
   * @param process its host is the name of the pod, such as {@code app-0}
   */
  public static SimPod start(
      SimProcess process,
      SimNetwork network,
      SimDisk volume,
      int voters,
      ReplicatedObjects objects) {
    NodeId self = NodeId.of(process.host());
    StatefulSet pods = StatefulSet.of(self, "", voters);
    Disk disk = volume.mount(process);
    var node =
        RaftHost.builder(self)
            .runtime(process)
            .transport(new SimTransport(network, process, self))
            .logStore(FileLogStore.on(disk, Path.of("/log"), 64 << 10))
            .snapshotStore(FileSnapshotStore.on(disk, Path.of("/snapshots")))
            .start()
            .openGroup(GroupId.DEFAULT, objects, pods.initialMembership());
    node.onFailure(process.world()::fail);
    if (pods.initialMembership().isVoter(self)) {
      node.bootstrap();
    }
    var unused = objects.connect(node);
    PodMembership.start(
        node,
        pods,
        ClientService.on(node.transport()),
        new SimDialer(network, process),
        Duration.ofMinutes(1));
    return new SimPod(process, node);
  }
}
