package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Meter;
import io.balsa.examples.bench.kv.Span;
import io.balsa.examples.bench.kv.Subject;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.examples.bench.kv.Workload;
import io.balsa.examples.bench.report.Row;
import io.balsa.kv.api.KeySpan;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The start of an API server: it lists all cached resources at the same time, and watches each of them from the revision
 * of its list. One operation is the start of one API server.
 *
 * @param afterWrites whether nodes and pods change before each start, as in a real cluster. Otherwise, a store can reuse the
 *     results of the previous start
 */
record RestartWorkload(SimulatedClusters clusters, boolean afterWrites) implements Workload {
  /** One in this number of objects changes between two starts. The pods of the model do so within five seconds. */
  private static final int CHANGED_FRACTION = 20;

  /** The time between the writes and a start. Without it, Balsa would pace the repeated starts like a flood of lists. */
  private static final long PAUSE_MILLIS = 1_200;

  @Override
  public String name() {
    return afterWrites ? "writes+start" : "api-server-start";
  }

  @Override
  public int clients() {
    return 1;
  }

  @Override
  public Row run(Subject subject, Connections connections, Span span) {
    SimulatedCluster cluster = clusters.of(subject, connections);
    Tally tally = new Tally(1);
    Repetition.start(
        connections,
        tally,
        reply -> prepare(cluster, connections, reply),
        reply -> new Start(connections, reply).begin());
    return Meter.measure(subject, tally, span).with("nodes", cluster.size().nodes());
  }

  private void prepare(SimulatedCluster cluster, Connections connections, StoreCalls.Reply reply) {
    if (!afterWrites) {
      reply.ended("", 0);
      return;
    }
    int nodes = Math.max(1, cluster.size().nodes() / CHANGED_FRACTION);
    int pods = Math.max(1, cluster.size().pods() / CHANGED_FRACTION);
    StoreCalls calls = new StoreCalls(connections.roundRobin());
    Replies writes =
        new Replies(
            nodes + pods,
            (error, value) -> {
              var unused =
                  connections
                      .thread()
                      .schedule(
                          () -> reply.ended(error, value), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            });
    for (int i = 0; i < nodes; i++) {
      cluster.update(Resource.NODE, calls, writes);
    }
    for (int i = 0; i < pods; i++) {
      cluster.advancePod(calls, writes);
    }
  }

  /** Combines several replies into one, which contains the first error. */
  private static final class Replies implements StoreCalls.Reply {
    private final StoreCalls.Reply combined;
    private int missing;
    private String firstError = "";

    Replies(int count, StoreCalls.Reply combined) {
      this.missing = count;
      this.combined = combined;
    }

    @Override
    public void ended(String error, long value) {
      firstError = firstError.isEmpty() ? error : firstError;
      if (--missing == 0) {
        combined.ended(firstError, 0);
      }
    }
  }

  /** One start. Used only on the connections' thread. */
  private static final class Start {
    private final Connections connections;
    private final List<ByteString> prefixes = WatchCaches.cachedPrefixes();
    private final List<ResourceWatch> watches = new ArrayList<>();
    private final Replies resources;

    Start(Connections connections, StoreCalls.Reply reply) {
      this.connections = connections;
      this.resources =
          new Replies(
              prefixes.size(),
              (error, value) -> {
                watches.forEach(ResourceWatch::close);
                reply.ended(error, value);
              });
    }

    void begin() {
      for (int i = 0; i < prefixes.size(); i++) {
        int connection = i;
        ByteString prefix = prefixes.get(i);
        ObjectList.all(
            () -> connections.of(connection),
            prefix,
            ObjectList.STREAM,
            (failure, revision) -> {
              if (failure.isEmpty()) {
                watch(connection, prefix, revision + 1);
              } else {
                ready(failure);
              }
            });
      }
    }

    private void watch(int connection, ByteString prefix, long startRevision) {
      watches.add(
          new ResourceWatch(
              connections.of(connection),
              KeySpan.ofPrefix(prefix).watch().setStartRevision(startRevision),
              message -> {
                if (message.isCreated()) {
                  ready("");
                }
              },
              this::ready));
    }

    private void ready(String failure) {
      resources.ended(failure, 0);
    }
  }
}
