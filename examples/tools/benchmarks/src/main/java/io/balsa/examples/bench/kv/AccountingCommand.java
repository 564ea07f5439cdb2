package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.balsa.examples.bench.measure.Machine;
import io.balsa.kv.call.CallUsage;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.load.LoadMeter;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.rpc.ClientId;
import io.balsa.kv.rpc.ClientMemory;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code bench accounting}: measures the CPU time that a member spends on attributing each call to its client and key prefix.
 * Runs that code alone, because its cost is far below the noise of a whole member.
 */
@Command(
    name = "accounting",
    mixinStandardHelpOptions = true,
    description =
        "The CPU time that a call spends on the load by client and prefix. Compare it with the CPU time per operation of 'bench kv'.")
public final class AccountingCommand implements Runnable {
  private static final int SOURCES = 1 << 10;
  private static final int CALLS = 1_000_000;
  private static final int ROUNDS = 5;

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public void run() {
    PrintWriter out = command.commandLine().getOut();
    out.println(Machine.describe());
    for (int callsPerSecond : new int[] {20_000, 1_000}) {
      for (Rpc rpc : List.of(Rpc.RANGE, Rpc.PUT, Rpc.TXN)) {
        long[] nanos =
            LongStream.range(0, ROUNDS)
                .map(round -> nanosPerCall(rpc, callsPerSecond))
                .sorted()
                .toArray();
        out.printf(
            Locale.ROOT,
            "%-5s at %,6d calls/s: %4d ns per call (%d to %d)%n",
            rpc.method(),
            callsPerSecond,
            nanos[ROUNDS / 2],
            nanos[0],
            nanos[ROUNDS - 1]);
      }
    }
  }

  /**
   * Returns the CPU time for recording one call in the {@link LoadMeter}. Includes one report in each interval, as if the web
   * console were open. The time depends on the call rate, because the sample of each interval has a fixed size.
   */
  private static long nanosPerCall(Rpc rpc, int callsPerSecond) {
    List<Message> requests = IntStream.range(0, SOURCES).mapToObj(i -> request(rpc, i)).toList();
    List<ClientId> clients =
        IntStream.range(0, SOURCES).mapToObj(i -> new ClientId("node-" + i, "")).toList();
    LoadMeter meter = new LoadMeter(System::nanoTime, ClientMemory.UNLIMITED);
    long callsPerInterval = callsPerSecond * LoadMeter.INTERVAL.toSeconds();
    long calls = Math.min(CALLS, 100 * callsPerInterval);
    long start = cpuNanos();
    for (int i = 1; i <= calls; i++) {
      CallUsage call = new CallUsage(meter, rpc);
      ClientId client = clients.get(i % SOURCES);
      call.onSingleRequest(requests.get(i % SOURCES), 300);
      call.onResponse(client, Empty.getDefaultInstance(), 30);
      call.onClose(client, false);
      if (i % callsPerInterval == 0) {
        var _ = meter.report();
        meter.nextInterval();
      }
    }
    return (cpuNanos() - start) / calls;
  }

  private static Message request(Rpc rpc, int number) {
    ByteString key =
        ByteString.copyFromUtf8("/registry/kind" + number % 30 + "/default/object-" + number);
    RangeRequest range = RangeRequest.newBuilder().setKey(key).build();
    PutRequest put = PutRequest.newBuilder().setKey(key).build();
    return switch (rpc) {
      case RANGE -> range;
      case PUT -> put;
      default ->
          TxnRequest.newBuilder()
              .addSuccess(RequestOp.newBuilder().setRequestPut(put))
              .addFailure(RequestOp.newBuilder().setRequestRange(range))
              .build();
    };
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }
}
