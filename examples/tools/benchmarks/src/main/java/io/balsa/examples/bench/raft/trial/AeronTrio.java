package io.balsa.examples.bench.raft.trial;

import io.aeron.ExclusivePublication;
import io.aeron.Image;
import io.aeron.Publication;
import io.aeron.cluster.client.AeronCluster;
import io.aeron.cluster.codecs.CloseReason;
import io.aeron.cluster.service.ClientSession;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredService;
import io.aeron.logbuffer.Header;
import io.balsa.kv.testkit.process.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Aeron Cluster. As with the other libraries, a proposal reaches the leader without a network, and completes when the
 * leader applies it. A change of the leader fails the trial, because Aeron doesn't report which proposals it has lost.
 */
final class AeronTrio implements Trio {
  private static final long BACK_PRESSURE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  static {
    System.setProperty("agrona.disable.bounds.checks", "true");
    System.setProperty("aeron.pre.touch.mapped.memory", "true");
  }

  private final List<AeronNode> nodes = new ArrayList<>();
  private final CompletableFuture<Integer> leader = new CompletableFuture<>();
  private final UnsafeBuffer message = new UnsafeBuffer();
  private final AeronCluster client;

  /** The callbacks in the order of the proposals, which a session preserves. */
  private final Queue<BiConsumer<@Nullable Object, @Nullable Throwable>> inFlight =
      new ConcurrentLinkedQueue<>();

  AeronTrio(Path dir, int size) throws IOException {
    List<List<Integer>> ports =
        Stream.generate(() -> FreePorts.take(AeronNode.PORTS)).limit(size).toList();
    try {
      for (int id = 0; id < size; id++) {
        nodes.add(new AeronNode(id, ports, dir.resolve("n" + id), new Nothing(id)));
      }
      client = nodes.get(leader.orTimeout(1, TimeUnit.MINUTES).join()).connect();
    } catch (IOException | RuntimeException e) {
      CloseHelper.quietCloseAll(nodes); // Their shared memory would outlive the process.
      throw e;
    }
  }

  @Override
  public void findLeader() {}

  @Override
  public synchronized void propose(
      byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    inFlight.add(done);
    message.wrap(command);
    if (client.offer(message, 0, command.length) < 0) {
      retry();
    }
  }

  private void retry() {
    long start = System.nanoTime();
    long result;
    while ((result = client.offer(message, 0, message.capacity())) < 0) {
      if (System.nanoTime() - start > BACK_PRESSURE_NANOS_MAX) {
        client.close();
      }
      if (client.isClosed()) {
        throw new IllegalStateException(
            "Aeron accepts no proposals: " + Publication.errorString(result));
      }
      client.context().idleStrategy().idle();
    }
    client.context().idleStrategy().reset();
  }

  @Override
  public void close() {
    CloseHelper.quietClose(client);
    CloseHelper.closeAll(nodes);
  }

  /** An empty state machine. */
  private final class Nothing implements ClusteredService {
    private final int id;
    private boolean isFirstLeader;

    Nothing(int id) {
      this.id = id;
    }

    @Override
    public void onRoleChange(Cluster.Role role) {
      isFirstLeader = role == Cluster.Role.LEADER && leader.complete(id);
    }

    @Override
    public void onSessionMessage(
        ClientSession session,
        long timestamp,
        DirectBuffer buffer,
        int offset,
        int length,
        Header header) {
      if (isFirstLeader) {
        inFlight.remove().accept(null, null);
      }
    }

    @Override
    public void onStart(Cluster cluster, @Nullable Image snapshot) {}

    @Override
    public void onSessionOpen(ClientSession session, long timestamp) {}

    @Override
    public void onSessionClose(ClientSession session, long timestamp, CloseReason reason) {}

    @Override
    public void onTimerEvent(long correlationId, long timestamp) {}

    @Override
    public void onTakeSnapshot(ExclusivePublication snapshot) {}

    @Override
    public void onTerminate(Cluster cluster) {}
  }
}
