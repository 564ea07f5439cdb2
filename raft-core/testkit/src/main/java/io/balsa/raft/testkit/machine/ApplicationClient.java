package io.balsa.raft.testkit.machine;

import io.balsa.raft.server.RaftClient;
import io.balsa.raft.testkit.world.SimProcess;
import java.time.Duration;
import java.util.function.BiConsumer;

/** A machine whose supervisor keeps a user's program running, each time in a new process with a new client. */
final class ApplicationClient {
  final String name;
  private final Datacenter center;
  private final BiConsumer<SimProcess, RaftClient> program;
  private SimProcess process;

  ApplicationClient(Datacenter center, String name, BiConsumer<SimProcess, RaftClient> program) {
    this.center = center;
    this.name = name;
    this.program = program;
    start();
  }

  private void start() {
    center.note(name, "starts");
    process = center.world.newProcess(name);
    RaftClient client =
        ApplicationRun.connect(center, process, Duration.ofSeconds(center.oneIn(2) ? 2 : 8));
    process.onCrash(() -> center.world.after(center.someNanos() / 8, this::start));
    process.spawn(() -> program.accept(process, client));
  }

  SimProcess process() {
    return process;
  }

  void crash() {
    center.note(name, "crashes");
    center.world.reached("CLIENT_CRASHED");
    process.crash();
  }
}
