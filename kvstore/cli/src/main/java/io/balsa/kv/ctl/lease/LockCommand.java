package io.balsa.kv.ctl.lease;

import io.balsa.kv.ctl.child.ChildProgram;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.StopSignal;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.lock.LockGrpc;
import io.balsa.kv.proto.lock.LockRequest;
import io.balsa.kv.proto.lock.LockResponse;
import io.grpc.Context;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl lock} waits for a lock, and holds it while a program runs, or until it is interrupted. */
@Command(
    name = "lock",
    description =
        "Waits for a lock, and holds it while a program runs, or until it is interrupted.",
    footer = {
      "",
      "The program runs with the variables ETCD_LOCK_KEY and ETCD_LOCK_REV, and its exit code is that of"
          + " this command. After Ctrl-C or SIGTERM, the lock stays taken until the program has ended. Write -- before a program with options of its own."
    })
public final class LockCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the lock.")
  private String name = "";

  @Parameters(
      index = "1..*",
      paramLabel = "PROGRAM",
      description = "Program to run, with its arguments.")
  private List<String> program = List.of();

  @Option(
      names = "--ttl",
      paramLabel = "SECONDS",
      description = "Time after which the lock is free if this process dies (${DEFAULT-VALUE}).")
  private long ttl = 10;

  @Mixin private Client client = new Client();

  @Override
  public Integer call() throws Exception {
    Context.CancellableContext waiting = Context.current().withCancellation();
    try (StopSignal stop = StopSignal.awaiting(client.invocation(), () -> waiting.cancel(null));
        Session session = new Session(client, ttl)) {
      LockResponse lock =
          waiting.call(() ->
              LockGrpc.newBlockingStub(client.store().channel())
                  .lock(
                      LockRequest.newBuilder()
                          .setName(ByteText.encode(name))
                          .setLease(session.lease())
                          .build()));
      if (!program.isEmpty()) {
        run(lock);
        return 0;
      }
      session.printKey(lock.getKey());
      session.awaitStop(stop);
      return 0;
    }
  }

  /** As in etcdctl, the variables of an enclosing lock stay. */
  private void run(LockResponse lock) throws IOException {
    Map<String, String> variables = ChildProgram.environment();
    variables.putIfAbsent("ETCD_LOCK_KEY", ByteText.decode(lock.getKey()));
    variables.putIfAbsent("ETCD_LOCK_REV", Long.toString(lock.getHeader().getRevision()));
    ChildProgram.Ending ending = ChildProgram.run(program, variables);
    if (ending.exitCode() != 0) {
      throw new CtlException(ending.exitCode(), ending.toString());
    }
  }
}
