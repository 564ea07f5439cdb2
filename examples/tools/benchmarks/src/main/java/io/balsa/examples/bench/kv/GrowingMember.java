package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.proto.MemberRemoveRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/** The steps of {@link SizeCommand} on a cluster of one member. Each checks its result. Not thread-safe. */
final class GrowingMember {
  private static final int PREFIX = 7;
  private static final int WRITERS = 16;
  private static final int LIST_KEYS = 100_000;
  private static final int PAGE_BYTES = 10_000_000;
  private static final double MIB = 1 << 20;

  private final Subject subject;
  private final Cluster cluster;
  private final int valueBytes;
  private final Duration putTime;
  private Keys keys = new Keys(PREFIX, 0);

  /** The measured operations, in the order in which they run. */
  enum Step {
    load,
    memory,
    put,
    list,
    hash,
    snapshot,
    compaction,
    restart,
    join,
    deletion;

    /** Returns whether this step runs only at the last data size, because the member couldn't grow as before after it. */
    boolean isFinal() {
      return this == join || this == deletion;
    }
  }

  GrowingMember(Subject subject, int valueBytes, Duration putTime) {
    this.subject = subject;
    this.cluster = subject.cluster();
    this.valueBytes = valueBytes;
    this.putTime = putTime;
  }

  /** Runs a step at this data size, and returns its measurement. The help of {@link SizeCommand} describes each. */
  double measure(Step step, int size) {
    try (Connections connections = subject.connect(6)) {
      ManagedChannel channel = connections.of(0);
      var kv = KVGrpc.newBlockingStub(channel);
      var maintenance = MaintenanceGrpc.newBlockingStub(channel);
      return switch (step) {
        case load -> seconds(() -> load(connections, size));
        case memory -> subject.usage().map(usage -> usage.residentBytes() / MIB).orElse(Double.NaN);
        case put -> overwrite(connections);
        case list -> seconds(() -> list(kv));
        case hash -> seconds(() -> maintenance.hashKV(HashKVRequest.getDefaultInstance()));
        case snapshot -> seconds(() -> receiveSnapshot(maintenance));
        case compaction -> {
          var all = CompactionRequest.newBuilder().setRevision(revision()).setPhysical(true);
          yield seconds(() -> kv.compact(all.build()));
        }
        case restart -> {
          cluster.member(0).kill();
          yield seconds(() -> start(cluster.member(0)));
        }
        case join -> join();
        case deletion -> seconds(() -> deleteAll(kv));
      };
    }
  }

  private void load(Connections connections, int size) {
    int first = keys.space();
    keys = new Keys(PREFIX, size);
    Filler.fill(connections, keys, first, valueBytes, Keys.differentValues(valueBytes));
  }

  private double overwrite(Connections connections) {
    LongFunction<ByteString> values = Keys.differentValues(valueBytes);
    Tally tally = new Tally(WRITERS);
    ClosedLoop.start(
        connections, WRITERS, number -> Request.put(keys.any(), values.apply(number)), tally);
    tally.pass(putTime);
    tally.measure();
    tally.passAtLeastOne(putTime);
    tally.stop();
    tally.awaitIdle(1, TimeUnit.MINUTES);
    expect("errors " + tally.firstError(), tally.errors(), 0);
    return tally.latency().millis(99);
  }

  private void list(KVGrpc.KVBlockingStub kv) {
    int end = Math.min(LIST_KEYS, keys.space());
    int pageKeys = Math.max(1, PAGE_BYTES / valueBytes);
    for (int first = 0; first < end; first += pageKeys) {
      int count = Math.min(pageKeys, end - first);
      var page = keys.span(first, first + count).range();
      expect("keys", kv.range(page.build()).getKvsCount(), count);
    }
  }

  private void receiveSnapshot(MaintenanceGrpc.MaintenanceBlockingStub maintenance) {
    long bytes = 0;
    var messages = maintenance.snapshot(SnapshotRequest.getDefaultInstance());
    while (messages.hasNext()) {
      bytes += messages.next().getBlob().size();
    }
    long bytesMin = (long) keys.space() * valueBytes;
    expect("bytes", Math.min(bytes, bytesMin), bytesMin);
  }

  /** Adds a learner, and returns the seconds until it has the data. Then removes it, so that it takes no CPU time from later steps. */
  private double join() {
    ClusterMember learner = cluster.newMember();
    var add = MemberAddRequest.newBuilder().addPeerURLs(learner.peerUrl()).setIsLearner(true);
    var members = cluster.member(0).client().cluster();
    var remove = MemberRemoveRequest.newBuilder();
    // Retry, because both etcd and Balsa refuse membership changes for some seconds after a start.
    cluster.await(
        () -> isAvailable(() -> remove.setID(members.memberAdd(add.build()).getMember().getID())));
    double seconds = seconds(() -> start(learner, ClusterMember.JOIN));
    learner.kill();
    cluster.await(() -> isAvailable(() -> members.memberRemove(remove.build())));
    return seconds;
  }

  /**
   * Deletes all keys. etcd reports a timeout after 7 s but continues the deletion, so this method waits for its end with a
   * linearizable read.
   */
  private void deleteAll(KVGrpc.KVBlockingStub kv) {
    KeySpan span = keys.span(0, keys.space());
    var all = span.delete().build();
    if (!isAvailable(() -> expect("keys", kv.deleteRange(all).getDeleted(), keys.space()))) {
      var rest = span.range().setLimit(1).build();
      cluster.await(() -> isAvailable(() -> expect("keys", kv.range(rest).getCount(), 0)));
    }
  }

  /** Makes a call, and returns false if it ends with UNAVAILABLE. */
  private static boolean isAvailable(Runnable call) {
    try {
      call.run();
      return true;
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
      return false;
    }
  }

  /** Starts the member, and waits until it can serve the last key from its own data. */
  private void start(ClusterMember member, String... flags) {
    member.launch(flags);
    var last = RangeRequest.newBuilder().setKey(keys.at(keys.space() - 1)).setSerializable(true);
    cluster.await(() -> {
      if (!member.isRunning()) {
        throw new HarnessException(member.name() + " has stopped" + member.logTail());
      }
      return member.status().isPresent()
          && member.client().kv().range(last.build()).getCount() == 1;
    });
  }

  private long revision() {
    return cluster.member(0).status().orElseThrow().getHeader().getRevision();
  }

  private static void expect(String unit, long actual, long expected) {
    if (actual != expected) {
      throw new HarnessException("expected %d, but got %d %s".formatted(expected, actual, unit));
    }
  }

  private static double seconds(Runnable work) {
    long start = System.nanoTime();
    work.run();
    return (System.nanoTime() - start) / 1e9;
  }
}
