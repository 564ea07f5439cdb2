package io.balsa.kv.server.port;

import io.balsa.kv.rpc.ClientMemory;
import io.balsa.kv.rpc.ListPacer;
import java.time.Duration;

/**
 * Limits for all client ports together, which protect the member from faulty and malicious clients. Thread-safe.
 *
 * @param callsMax the maximum number of open gRPC calls on all connections; clients may retry refused calls
 * @param cancellationsMax the maximum number of calls that a client may cancel within ten seconds. A client that exceeds
 *     the limit is disconnected, which stops HTTP/2 Rapid Reset attacks (CVE-2023-44487)
 * @param progressInterval how often the progress of large requests and responses is checked; slow calls are cancelled
 *     only while memory is scarce
 */
public record ClientLimits(
    ClientMemory memory,
    ListPacer pacer,
    int messageBytesMax,
    ConnectionLimit connections,
    int callsMax,
    int cancellationsMax,
    Duration progressInterval) {
  /** The approximate heap size of an open connection. */
  private static final int CONNECTION_BYTES = 32 << 10;

  /** The approximate heap size of an open call. */
  private static final int CALL_BYTES = 16 << 10;

  private static final int CANCELLATIONS_MAX = 20_000;

  private static final int MONITORING_CONNECTIONS_MAX = 1000;

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  /** Returns the limits for the maximum heap size of this JVM. */
  public static ClientLimits ofHeap(ClientMemory memory, ListPacer pacer, int messageBytesMax) {
    long heap = Runtime.getRuntime().maxMemory();
    return new ClientLimits(
        memory,
        pacer,
        messageBytesMax,
        new ConnectionLimit(
            (int) Math.min(heap / CONNECTION_BYTES, Integer.MAX_VALUE), memory.rejections()),
        (int) Math.min(heap / CALL_BYTES, Integer.MAX_VALUE),
        CANCELLATIONS_MAX,
        PROGRESS_INTERVAL);
  }

  /** Returns the limits for monitoring ports, which count their connections separately from the client ports. */
  public ClientLimits forMonitoring() {
    return new ClientLimits(
        memory,
        pacer,
        messageBytesMax,
        new ConnectionLimit(MONITORING_CONNECTIONS_MAX, memory.rejections()),
        callsMax,
        cancellationsMax,
        progressInterval);
  }

  /** The maximum number of large requests that wait for memory. Each may buffer a full flow-control window. */
  int waitingRequestsMax() {
    return (int)
        Math.min(
            memory.requests().bytesMax() / ClientPort.FLOW_CONTROL_WINDOW_BYTES, Integer.MAX_VALUE);
  }
}
