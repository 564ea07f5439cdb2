package io.balsa.raft.testkit.cluster;

import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimProcess;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A machine with a disk, on which a server runs until a fault stops it. */
abstract class Machine {
  final Datacenter center;
  String address;
  Directory directory;

  /** The server of the latest process, once it has started. */
  @Nullable RaftServer server;

  private @Nullable SimProcess process;
  private long downUntil;

  Machine(Datacenter center, String address) {
    this.center = center;
    this.address = address;
    directory = new Directory(center.world, address);
  }

  final Optional<SimProcess> process() {
    return Optional.ofNullable(process).filter(SimProcess::isAlive);
  }

  final Optional<RaftServer> server() {
    return process().flatMap(alive -> Optional.ofNullable(server));
  }

  final boolean isDueToStart() {
    return process().isEmpty() && center.world.now() >= downUntil;
  }

  /** Returns whether the server should run now, but hasn't started yet. */
  final boolean isStarting() {
    return server().isEmpty() && center.world.now() >= downUntil;
  }

  final SimProcess newProcess() {
    server = null;
    process = center.world.newProcess(address);
    return process;
  }

  /** Kills the server. The supervisor starts it again after this time. */
  final void stop(long nanos) {
    process().ifPresent(SimProcess::crash);
    downUntil = center.world.now() + nanos;
  }

  /** Lets the supervisor restart the server without waiting for the rest of the time given to {@link #stop}. */
  final void release() {
    downUntil = 0;
  }
}
