package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.balsa.examples.bench.kv.AsyncCall;
import io.balsa.examples.bench.kv.Connections;
import io.balsa.examples.bench.kv.Tally;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrpc;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/** Creates all objects of a cluster before the measurement, with many objects per transaction. */
final class Population {
  private static final int BYTES_PER_TXN = 512 << 10;

  /** etcd's {@code --max-txn-ops}. */
  private static final int OBJECTS_PER_TXN = 128;

  private static final int CLIENTS = 8;
  private static final int ERRORS_MAX = 20;
  private static final long MINUTES_MAX = 60;

  private final SimulatedCluster cluster;
  private final Connections connections;
  private final long eventLease;
  private final Tally tally = new Tally(CLIENTS);

  /** The remaining transactions. Used only on the connections' thread. */
  private final Queue<Batch> remaining = new ArrayDeque<>();

  private record Batch(Resource resource, int from, int to) {}

  private Population(SimulatedCluster cluster, Connections connections, long eventLease) {
    this.cluster = cluster;
    this.connections = connections;
    this.eventLease = eventLease;
    for (Resource resource : Resource.values()) {
      int count = cluster.size().count(resource);
      int step = Math.min(OBJECTS_PER_TXN, Math.max(1, BYTES_PER_TXN / resource.bytes));
      for (int from = 0; from < count; from += step) {
        remaining.add(new Batch(resource, from, Math.min(count, from + step)));
      }
    }
  }

  static void create(SimulatedCluster cluster, Connections connections) {
    long lease =
        LeaseGrpc.newBlockingStub(connections.of(0))
            .withDeadlineAfter(MINUTES_MAX, TimeUnit.MINUTES)
            .leaseGrant(
                LeaseGrantRequest.newBuilder().setTTL(SimulatedCluster.EVENT_SECONDS).build())
            .getID();
    Population population = new Population(cluster, connections, lease);
    connections
        .thread()
        .execute(
            () -> {
              for (int client = 0; client < CLIENTS; client++) {
                population.next(client);
              }
            });
    population.tally.awaitIdle(MINUTES_MAX, TimeUnit.MINUTES);
    if (population.tally.errors() > ERRORS_MAX) {
      throw new HarnessException("can't create the objects: " + population.tally.firstError());
    }
  }

  private void next(int client) {
    Batch batch = tally.errors() > ERRORS_MAX ? null : remaining.poll();
    if (batch == null) {
      tally.clientEnded();
      return;
    }
    AsyncCall.start(
        connections.of(client),
        KVGrpc.getTxnMethod(),
        puts(batch),
        response -> {
          for (int i = batch.from(); i < batch.to(); i++) {
            if (batch.resource() != Resource.EVENT) {
              cluster.table(batch.resource()).set(i, response.getHeader().getRevision());
            }
          }
        },
        status -> ended(client, batch, status));
  }

  private void ended(int client, Batch batch, Status status) {
    if (!status.isOk()) {
      tally.failed(StoreCalls.text(status));
      remaining.add(batch);
    }
    next(client);
  }

  private TxnRequest puts(Batch batch) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = batch.from(); i < batch.to(); i++) {
      ByteString value = cluster.value(batch.resource());
      PutRequest.Builder put =
          PutRequest.newBuilder().setKey(batch.resource().key(i)).setValue(value);
      if (batch.resource() == Resource.EVENT) {
        put.setLease(eventLease);
      }
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
    }
    return txn.build();
  }
}
