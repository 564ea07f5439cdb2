package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.fault.Mounts;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The faults of the workload. Each takes one resource away from one member. */
enum Shortage {
  DATA_FULL("the disk of the state is full, or nearly full", Effect.MAY_EXIT),
  LOG_FULL("the disk of the Raft log is full, or nearly full", Effect.MAY_EXIT),
  DATA_FROZEN("writes to the disk of the state hang", Effect.MAY_HANG),
  LOG_FROZEN("writes to the disk of the Raft log hang", Effect.MAY_HANG),
  DESCRIPTORS("the process can't open files or accept connections", Effect.MAY_EXIT),
  CONNECTIONS("idle connections occupy the client port or the peer port", Effect.MAY_HANG),
  MEMORY("the system gives the process no more memory", Effect.MAY_EXIT),
  PAUSE("the process is stopped (SIGSTOP)", Effect.MAY_HANG),
  KILL("the process is killed", Effect.MAY_EXIT),
  OUTPUT_BLOCKED("the pipe of the log output is full", Effect.NONE);

  /** The effect that a fault is allowed to have on the affected member. */
  enum Effect {
    NONE,
    MAY_HANG,
    MAY_EXIT
  }

  private static final int FREE_BYTES_MAX = 64 << 20;
  private static final int DESCRIPTORS_MAX = 128;
  private static final int CONNECTIONS_MAX = 2_000;

  private final String meaning;
  private final Effect effect;

  Shortage(String meaning, Effect effect) {
    this.meaning = meaning;
    this.effect = effect;
  }

  String meaning() {
    return meaning;
  }

  Effect effect() {
    return effect;
  }

  boolean needsMounts() {
    return Set.of(DATA_FULL, LOG_FULL, DATA_FROZEN, LOG_FROZEN).contains(this);
  }

  /** Starts the fault, and returns the action that ends it. That action doesn't restart the member. */
  Runnable inject(Machine machine, Mounts mounts, Draw draw) {
    ClusterMember member = machine.member();
    return switch (this) {
      case DATA_FULL -> mounts.fill(machine.dataDisk(), draw.size("free-bytes", FREE_BYTES_MAX));
      case LOG_FULL -> mounts.fill(machine.logDisk(), draw.size("free-bytes", FREE_BYTES_MAX));
      case DATA_FROZEN -> mounts.freeze(machine.dataDisk());
      case LOG_FROZEN -> mounts.freeze(machine.logDisk());
      case DESCRIPTORS -> machine.limit("nofile", draw.size("limit", DESCRIPTORS_MAX));
      case CONNECTIONS -> {
        Runnable disconnect =
            connect(
                draw.flag("peer-port") ? member.peerPort() : member.clientPort(),
                draw.size("connections", CONNECTIONS_MAX));
        yield () -> {
          Testbed.require(
              machine.passesLivenessProbe(), "idle connections make %s fail /livez", member);
          disconnect.run();
        };
      }
      case MEMORY ->
          machine.limit(
              "data", machine.statusBytes("VmData") + draw.size("free-bytes", FREE_BYTES_MAX));
      case PAUSE -> {
        member.process().pause();
        yield member.process()::resume;
      }
      case KILL -> {
        member.kill();
        yield () -> {};
      }
      case OUTPUT_BLOCKED -> machine.blockOutput();
    };
  }

  private static Runnable connect(int port, int count) {
    List<SocketChannel> sockets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      SocketChannel socket = Trees.unchecked(SocketChannel::open);
      sockets.add(socket);
      Trees.unchecked(() -> socket.configureBlocking(false));
      Trees.unchecked(() -> socket.connect(new InetSocketAddress(FreePorts.HOST, port)));
    }
    return () -> {
      try {
        for (SocketChannel socket : sockets) {
          socket.close();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }
}
