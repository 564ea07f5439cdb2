package io.balsa.kv.simulator.oracle;

import static io.balsa.raft.testkit.world.World.MILLI;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.MemberListRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.SimCluster;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Once a majority is healthy, each healthy member catches up and serves reads and writes. A probe calls each process from
 * its start on. Its calls have no deadline, so the member itself must end them.
 */
public final class LivenessOracle implements Workload, MemberListener {
  private static final ByteString MISSING_KEY = ByteString.copyFromUtf8("probe");

  /** A local read, a linearizable read, and a write that changes nothing. */
  private static final List<Map.Entry<Rpc, Message>> CALLS =
      List.of(
          Map.entry(
              Rpc.RANGE,
              RangeRequest.newBuilder().setKey(MISSING_KEY).setSerializable(true).build()),
          Map.entry(Rpc.MEMBER_LIST, MemberListRequest.newBuilder().setLinearizable(true).build()),
          Map.entry(Rpc.DELETE_RANGE, DeleteRangeRequest.newBuilder().setKey(MISSING_KEY).build()));

  private final StoreRun run;
  private final SimCluster cluster;
  private final Map<SimMember, Probe> probes = new HashMap<>();
  private long committedAtPhase;

  public LivenessOracle(StoreRun run) {
    this.run = run;
    this.cluster = run.cluster();
    cluster.addListener(this);
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    Probe probe = new Probe(process, engine);
    probes.put(process.member(), probe);
    run.after(MILLI, probe::call);
  }

  @Override
  public void onPhase(Phase phase) {
    committedAtPhase = cluster.ledger().commitIndex();
    cluster.clients().setPatient(phase == Phase.HEALED || phase == Phase.SETTLING);
  }

  @Override
  public Optional<String> unsettled() {
    return cluster.clients().overdue().map(call -> call + " doesn't end");
  }

  @Override
  public Optional<String> unrecovered() {
    if (cluster.ledger().commitIndex() == 0 || cluster.ledger().committed().isJoint()) {
      return Optional.of("the cluster doesn't commit its membership");
    }
    for (SimMember member : cluster.healthy()) {
      Probe probe = probes.get(member);
      if (probe == null || !member.isReady()) {
        return Optional.of(member + " isn't ready");
      } else if (probe.context.node().status().appliedIndex() < committedAtPhase) {
        return Optional.of(member + " doesn't catch up");
      } else if (!probe.hasPassed()) {
        return Optional.of(member + " doesn't serve calls; the last one ended with " + probe.last);
      }
    }
    return Optional.empty();
  }

  private final class Probe {
    final MemberContext context;
    @Nullable CallStatus last;
    private final MemberProcess process;
    private final SimClient client;
    private int calls;
    private Phase phase = Phase.FAULTS;
    private int servedInARow;

    Probe(MemberProcess process, Engine engine) {
      this.process = process;
      this.context = engine.context();
      this.client = cluster.clients().create("probe").pin(process.member());
    }

    boolean hasPassed() {
      return phase == run.phase() && servedInARow >= CALLS.size();
    }

    void call() {
      if (!process.runtime().isAlive() || run.isStopping()) {
        return;
      }
      if (phase != run.phase()) {
        phase = run.phase();
        servedInARow = 0;
      }
      Map.Entry<Rpc, Message> next = CALLS.get(calls++ % CALLS.size());
      client.call(next.getKey(), next.getValue(), Duration.ofHours(1), this::onReply);
    }

    /** Counts the reply, and schedules the next call. A standby's refusal of a write counts as served. */
    private void onReply(Reply<Message> reply) {
      last = reply.status();
      boolean isServed = reply.isOk() || reply.is(KvError.STANDBY);
      servedInARow = isServed ? servedInARow + 1 : 0;
      boolean isUrgent = isServed && phase != Phase.FAULTS && !hasPassed();
      run.after(isUrgent ? MILLI : run.electionNanos(), this::call);
    }
  }
}
