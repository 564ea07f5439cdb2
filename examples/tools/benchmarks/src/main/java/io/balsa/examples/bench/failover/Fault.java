package io.balsa.examples.bench.failover;

import io.balsa.kv.testkit.process.ProcessRef;

/** The faults of {@code bench failover}. */
enum Fault {
  /** SIGKILL: connections are reset immediately. */
  KILL,
  /** SIGSTOP: the leader stops responding, but its connections stay open. */
  PAUSE,
  /** SIGTERM: the leader shuts down gracefully. */
  STOP;

  /** Injects the fault, without waiting for the process to exit. */
  void inject(ProcessRef process) {
    switch (this) {
      case KILL -> process.kill();
      case PAUSE -> process.pause();
      case STOP -> process.terminate();
    }
  }

  boolean endsProcess() {
    return this != PAUSE;
  }
}
