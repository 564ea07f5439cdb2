package io.balsa.kv.server;

import io.balsa.kv.admin.LogControl;
import io.balsa.kv.maintenance.Volume;
import io.balsa.kv.model.DiskPlan;
import io.balsa.kv.model.ResourceStack;
import io.balsa.kv.proto.admin.ProcessObservation;
import io.balsa.kv.request.Replica;
import io.balsa.kv.server.config.ProgramFeatures;
import io.balsa.kv.server.config.ServerConfig;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.directory.FileOwner;
import io.balsa.kv.server.observe.ProcessProbe;
import io.balsa.kv.server.peer.PeerPort;
import io.balsa.kv.server.peer.TcpPeerPort;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.store.OrderedStore;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.runtime.ThreadRuntime;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.RaftRuntime;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The time, disk and network of a member. The defaults are those of this machine. The simulator replaces them, and tests
 * inject faulty components to verify that bugs are detected. Used by the thread that starts the member.
 */
public interface MemberEnvironment {
  MemberEnvironment SYSTEM = new MemberEnvironment() {};

  /** For data that is deleted with the member: never waits for the disk. */
  MemberEnvironment TEMPORARY =
      new MemberEnvironment() {
        @Override
        public LogStore log(Path dir) {
          return FileLogStore.on(Disk.ofSystemWithoutFlush(), dir, segmentBytes(volume(dir)));
        }

        @Override
        public Duration reconnectPause() {
          return Duration.ZERO;
        }
      };

  /** Returns a runtime that can be used until the resources are closed. */
  default RaftRuntime runtime(ResourceStack resources) {
    ThreadRuntime runtime = new ThreadRuntime();
    resources.add("the runtime", runtime::close);
    return runtime;
  }

  default int processors() {
    return Runtime.getRuntime().availableProcessors();
  }

  /** Returns a probe that one other thread calls periodically. */
  default Supplier<ProcessObservation> processProbe(ServerConfig config) {
    return new ProcessProbe(config.descriptors());
  }

  /** Returns the control of the log level; empty if logging belongs to an embedding application. */
  default Optional<LogControl> logControl() {
    return Optional.empty();
  }

  default Disk disk() {
    return Disk.ofSystem();
  }

  /** Returns the user for whom a restore writes its files; see {@link FileOwner#of}. */
  default FileOwner owner(List<Path> paths) throws IOException {
    return FileOwner.of(paths);
  }

  /** Returns the file system of a directory, which needn't exist yet. */
  default Volume volume(Path dir) {
    return Volume.of(dir);
  }

  default PeerPort peerPort(ServerConfig config) {
    return new TcpPeerPort(config);
  }

  /** Returns the time within which a running member calls a peer port that has opened: the transport retries once a second. */
  default Duration reconnectPause() {
    return Duration.ofMillis(1_100);
  }

  default StatefulSetApi statefulSet(String name) {
    return ProgramFeatures.neededBy("balsa-stateful-set").statefulSet(name);
  }

  /** Opens the Raft log, and creates it if necessary. */
  default LogStore log(Path dir) {
    return FileLogStore.on(disk(), dir, segmentBytes(volume(dir)));
  }

  private static long segmentBytes(Volume volume) {
    return new DiskPlan(0, volume.totalBytes()).segmentBytes();
  }

  default OrderedStore store(Path dir, KvStateConfig config) {
    OrderedStore store = config.openStore(dir);
    store.preload();
    return store;
  }

  /** Returns the replica that handles proposals and reads. */
  default Replica replica(Replica node) {
    return node;
  }
}
