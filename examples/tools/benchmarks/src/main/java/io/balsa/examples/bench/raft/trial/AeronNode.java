package io.balsa.examples.bench.raft.trial;

import io.aeron.CommonContext;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.Configuration;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;
import org.agrona.concurrent.IdleStrategy;

/** The media driver, archive, consensus module and service of one Aeron node. Decision 13 explains the settings. */
final class AeronNode implements AutoCloseable {
  /** A node's endpoints: ingress, consensus, log, catch-up and archive. */
  static final int PORTS = 5;

  /** Three nodes have eight dedicated threads each, or four shared ones. */
  private static final boolean DEDICATED = Runtime.getRuntime().availableProcessors() > 3 * 8;

  private static final boolean SPINNING = Runtime.getRuntime().availableProcessors() > 3 * 4;

  /** Aeron's sync level for {@code fdatasync}. */
  private static final int SYNC_DATA = 1;

  private static final int SOCKET_BUFFER_BYTES = 4 << 20;
  private static final String UDP = "aeron:udp?endpoint=127.0.0.1:";

  /** The parameters of channels that carry commands. Half of a term buffer can be in flight. */
  private static final String BULK = "?term-length=32m|mtu=32k";

  private final String sharedMemory = CommonContext.generateRandomDirName();
  private final ClusteredMediaDriver driver;
  private final ClusteredServiceContainer container;

  /** @param ports the ports of all nodes, by their IDs */
  AeronNode(int id, List<List<Integer>> ports, Path dir, ClusteredService service)
      throws IOException {
    driver =
        ClusteredMediaDriver.launch(
            mediaDriver(),
            archive(dir.resolve("archive"), ports.get(id).get(PORTS - 1)),
            consensusModule(id, ports, dir));
    container =
        ClusteredServiceContainer.launch(
            new ClusteredServiceContainer.Context()
                .aeronDirectoryName(sharedMemory)
                .clusterDir(dir.toFile())
                .clusteredService(service)
                .idleStrategySupplier(AeronNode::idleStrategy)
                .errorHandler(Throwable::printStackTrace));
  }

  /** Opens a session through shared memory. This node must be the leader. */
  AeronCluster connect() {
    return AeronCluster.connect(
        new AeronCluster.Context()
            .aeronDirectoryName(sharedMemory)
            .ingressChannel("aeron:ipc" + BULK)
            .egressChannel("aeron:ipc?term-length=64k"));
  }

  private MediaDriver.Context mediaDriver() throws IOException {
    int window = grantedReceiveBuffer();
    return new MediaDriver.Context()
        .aeronDirectoryName(sharedMemory)
        .dirDeleteOnShutdown(true)
        .threadingMode(DEDICATED ? ThreadingMode.DEDICATED : ThreadingMode.SHARED)
        .sharedIdleStrategy(idleStrategy())
        .conductorIdleStrategy(idleStrategy())
        .senderIdleStrategy(idleStrategy())
        .receiverIdleStrategy(idleStrategy())
        .termBufferSparseFile(false)
        .socketSndbufLength(window)
        .socketRcvbufLength(window)
        .initialWindowLength(window)
        .errorHandler(Throwable::printStackTrace);
  }

  /** A window above the system's limit for socket buffers would cause packet loss. */
  private static int grantedReceiveBuffer() throws IOException {
    try (DatagramSocket unbound = new DatagramSocket((SocketAddress) null)) {
      unbound.setReceiveBufferSize(SOCKET_BUFFER_BYTES);
      return unbound.getReceiveBufferSize();
    }
  }

  private Archive.Context archive(Path dir, int port) {
    return new Archive.Context()
        .aeronDirectoryName(sharedMemory)
        .archiveDir(dir.toFile())
        .controlChannel(UDP + port)
        .replicationChannel(UDP + 0)
        .fileSyncLevel(SYNC_DATA)
        .catalogFileSyncLevel(SYNC_DATA)
        .threadingMode(DEDICATED ? ArchiveThreadingMode.DEDICATED : ArchiveThreadingMode.SHARED)
        .idleStrategySupplier(AeronNode::idleStrategy);
  }

  private ConsensusModule.Context consensusModule(int id, List<List<Integer>> ports, Path dir) {
    return new ConsensusModule.Context()
        .aeronDirectoryName(sharedMemory)
        .clusterDir(dir.toFile())
        .clusterMemberId(id)
        .clusterMembers(
            IntStream.range(0, ports.size())
                .mapToObj(member -> member + "," + endpoints(ports.get(member)))
                .collect(Collectors.joining("|")))
        .ingressChannel("aeron:udp")
        .isIpcIngressAllowed(true)
        .logChannel("aeron:udp" + BULK + "|control-mode=manual|control=127.0.0.1:0")
        .replicationChannel(UDP + 0)
        .fileSyncLevel(SYNC_DATA)
        // An election includes the allocation of the log buffers.
        .electionTimeoutNs(TimeUnit.SECONDS.toNanos(10))
        .sessionTimeoutNs(TimeUnit.HOURS.toNanos(1))
        .idleStrategySupplier(AeronNode::idleStrategy)
        .errorHandler(Throwable::printStackTrace);
  }

  private static String endpoints(List<Integer> ports) {
    return ports.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
  }

  private static IdleStrategy idleStrategy() {
    return Configuration.agentIdleStrategy(
        System.getProperty("bench.aeron.idle", SPINNING ? "spin" : "yield"), null);
  }

  @Override
  public void close() {
    CloseHelper.closeAll(driver.consensusModule(), container, driver);
  }
}
