package io.balsa.kv.server.port;

import static io.balsa.kv.model.MemoryPlan.CONNECTION_BYTES;

import io.balsa.kv.call.Authenticator;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.model.MemoryPlan.Part;
import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.MemoryPool.Account;
import io.balsa.kv.rpc.Scheduler;
import java.time.Duration;

/**
 * Limits for all client ports together, which protect the member from faulty and malicious clients. Thread-safe.
 *
 * @param calls the memory for the calls of all connections, besides the first one of each; clients may retry refused calls
 * @param cancellationsMax the maximum number of calls that a client may cancel within ten seconds. A client that exceeds
 *     the limit is disconnected, which stops HTTP/2 Rapid Reset attacks (CVE-2023-44487)
 * @param progressInterval how often the progress of large requests and responses is checked; slow calls are cancelled
 *     only while memory is scarce
 */
public record ClientLimits(
    ClientMemory memory,
    Scheduler scheduler,
    int messageBytesMax,
    ConnectionLimit connections,
    ConnectionLimit monitoringConnections,
    Account calls,
    int cancellationsMax,
    Duration progressInterval) {
  /**
   * The number of small connection limits for probes: one for connections beyond the client ports' limit, one for the monitoring
   * ports, and one for connections beyond that.
   */
  private static final int PROBE_LIMITS = 3;

  /**
   * The amount of data that a client may send for a call before the member has reserved memory. Each large request that
   * waits for memory already occupies up to this amount.
   */
  public static final int FLOW_CONTROL_WINDOW_BYTES = 128 << 10;

  /**
   * The number of event loop threads for clients: half the processors, up to 32. Handlers are so short that more threads only add
   * context switches.
   */
  public static final int WORKERS =
      Math.min(32, Math.max(1, Runtime.getRuntime().availableProcessors() / 2));

  private static final int EVENT_LOOP_DESCRIPTORS = 3;

  private static final int CANCELLATIONS_MAX = 20_000;

  // The bounds for each of three connection limits: that of the monitoring ports, and the spare
  // connections for probes on the client ports and on the monitoring ports.
  private static final int PROBES_MIN = 8;
  private static final int PROBES_MAX = 64;

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  /** @param descriptors the number of file descriptors for the connections to all ports, and for their threads */
  public static ClientLimits of(
      MemoryPlan plan,
      int descriptors,
      ClientMemory memory,
      Authenticator auth,
      Scheduler scheduler,
      int messageBytesMax) {
    int sockets = descriptors - WORKERS * EVENT_LOOP_DESCRIPTORS;
    // Each of the three limits for probes gets a quarter of the memory for monitoring. The last
    // quarter is for their calls.
    long affordable =
        Math.min(plan.bytes(Part.MONITORING) / CONNECTION_BYTES / (PROBE_LIMITS + 1), sockets / 32);
    int probes = (int) Math.max(PROBES_MIN, Math.min(PROBES_MAX, affordable));
    return new ClientLimits(
        memory,
        scheduler,
        messageBytesMax,
        new ConnectionLimit(
            sockets - PROBE_LIMITS * probes, probes, memory.pool().connections(), memory, auth),
        new ConnectionLimit(
            sockets, probes, Account.fixed((long) probes * CONNECTION_BYTES), memory, auth),
        memory.pool().calls(),
        CANCELLATIONS_MAX,
        PROGRESS_INTERVAL);
  }

  /** Returns the limits for monitoring ports, which count their connections and calls separately from the client ports. */
  public ClientLimits forMonitoring() {
    return new ClientLimits(
        memory,
        scheduler,
        messageBytesMax,
        monitoringConnections,
        monitoringConnections,
        Account.fixed((long) monitoringConnections.connectionsMax() * CONNECTION_BYTES),
        cancellationsMax,
        progressInterval);
  }

  /** The maximum size of a call's headers over HTTP/2: etcd's 16 MiB if the heap is large. They are decoded before they are counted. */
  public int headerBytesMax() {
    return (int) Math.max(32 << 10, Math.min(16 << 20, memory.headers().bytesMax() / 4));
  }

  /** The most that a socket buffers besides the data in flight, and so the kernel memory of a client that doesn't read. */
  public int unsentBytesMax() {
    return (int) Math.max(64 << 10, Math.min(512 << 10, memory.responses().bytesMax() / 128));
  }

  /** The maximum number of large requests that wait for memory. Each may buffer a full flow-control window. */
  public int waitingRequestsMax() {
    return (int)
        Math.min(memory.requests().bytesMax() / FLOW_CONTROL_WINDOW_BYTES, Integer.MAX_VALUE);
  }
}
