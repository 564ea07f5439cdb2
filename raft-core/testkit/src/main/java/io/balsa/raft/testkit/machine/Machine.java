package io.balsa.raft.testkit.machine;

import io.balsa.raft.server.RaftServer;
import io.balsa.raft.testkit.world.SimDisk;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A machine with a disk, on which a server runs until a fault stops it. */
public abstract class Machine {
  public String address;

  /** The server of the latest process, once it has started. */
  protected @Nullable RaftServer server;

  private final World world;
  private @Nullable SimProcess process;
  private long downUntil;

  protected Machine(World world, String address) {
    this.world = world;
    this.address = address;
  }

  /** Returns the disk that is mounted now. */
  protected abstract SimDisk disk();

  public final Optional<SimProcess> process() {
    return Optional.ofNullable(process).filter(SimProcess::isAlive);
  }

  public final Optional<RaftServer> server() {
    return process().flatMap(alive -> Optional.ofNullable(server));
  }

  public final boolean isDueToStart() {
    return process().isEmpty() && world.now() >= downUntil;
  }

  /** Returns whether the server should run now, but hasn't started yet. */
  public final boolean isStarting() {
    return server().isEmpty() && world.now() >= downUntil;
  }

  public final SimProcess newProcess() {
    server = null;
    process = world.newProcess(address);
    return process;
  }

  /** Kills the server. The supervisor starts it again after this time. */
  public final void stop(long nanos) {
    process().ifPresent(SimProcess::crash);
    downUntil = world.now() + nanos;
  }

  /** Lets the supervisor restart the server without waiting for the rest of the time given to {@link #stop}. */
  public final void release() {
    downUntil = 0;
  }
}
