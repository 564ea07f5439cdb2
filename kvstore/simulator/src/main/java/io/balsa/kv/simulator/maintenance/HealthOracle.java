package io.balsa.kv.simulator.maintenance;

import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.admin.ClusterStatusRequest;
import io.balsa.kv.proto.admin.ClusterStatusResponse;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.MemberStatus;
import io.balsa.kv.proto.admin.Severity;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.Reply;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.StoreRun;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Compares the health reports with the processes that really run. */
final class HealthOracle implements CallOracle, MemberListener {
  /** How much older than its call a health report may be, because calls share a collection of the members' status. */
  private static final long VIEW_AGE_NANOS_MAX = Duration.ofSeconds(5).toNanos();

  /** How much older a report may be, in election timeouts, because the asked member was paused while collecting it. */
  private static final int PAUSE_ELECTIONS_MAX = 16;

  private static final int ATTEMPTS = 30;

  /** The causes that can't remain once all members serve and the network has healed. */
  private static final String OUTAGES =
      "member-(down|unreachable|hung|isolated|starting|lags)|peer-.*|link-down|quorum-lost|no-leader";

  private final StoreRun run;
  private final Map<MemberProcess, Long> running = new HashMap<>();
  private final Map<Long, Long> exitedAt = new HashMap<>();
  private final Map<SimCall, Long> askedAt = new HashMap<>();

  HealthOracle(StoreRun run) {
    this.run = run;
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    running.put(process, engine.context().self().value());
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    Long id = running.remove(process);
    if (id != null) {
      exitedAt.put(id, run.now());
    }
  }

  @Override
  public void onStart(SimCall call) {
    if (call.rpc() == Rpc.CLUSTER_STATUS || call.rpc() == Rpc.PUBLIC_STATUS) {
      askedAt.put(call, run.now());
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Long asked = askedAt.remove(call);
    if (asked == null || !(response instanceof ClusterStatusResponse status)) {
      return;
    }
    HealthReport health = status.getHealth();
    Predicate<MemberStatus> isAbsent =
        member ->
            !member.getError().isEmpty()
                || isDownSince(
                    member.getMember().getID(),
                    asked - VIEW_AGE_NANOS_MAX - PAUSE_ELECTIONS_MAX * run.electionNanos());
    if (status.getMembersList().stream().anyMatch(isAbsent)) {
      run.reach("health without a member");
      run.check(
          health.getSeverity() != Severity.OK && health.getUnknownCount() > 0,
          "TrueStatus",
          "%s overlooks an absent member: %s",
          call,
          status);
    }
    List<MemberStatus> voters =
        status.getMembersList().stream()
            .filter(member -> !member.getMember().getIsLearner() && !member.getPendingVoter())
            .toList();
    long survivors =
        voters.stream().filter(isAbsent.negate()).count() - health.getToleratedFailures();
    run.check(
        !health.hasToleratedFailures() || 2 * survivors > voters.size(),
        "TrueStatus",
        "%s tolerates too many failures: %s",
        call,
        status);
    run.check(
        call.rpc() != Rpc.PUBLIC_STATUS
            || status.getMembersList().stream().noneMatch(MemberStatus::hasDetails),
        "TrueStatus",
        "%s reveals details: %s",
        call,
        status);
  }

  private boolean isDownSince(long id, long nanos) {
    return !running.containsValue(id) && exitedAt.getOrDefault(id, Long.MAX_VALUE) < nanos;
  }

  /** Blocks until a healed cluster reports no outage. */
  void checkHealed(SimClient client) {
    for (int attempt = 1; allServe(); attempt++) {
      client.moveOn();
      Reply<ClusterStatusResponse> reply =
          run.await(client.call(Rpc.PUBLIC_STATUS, ClusterStatusRequest.getDefaultInstance()));
      if (reply.isOk()
          && reply.response().getHealth().getFindingsList().stream()
              .noneMatch(finding -> finding.getCause().matches(OUTAGES))) {
        run.reach("health after healing");
        return;
      }
      run.check(attempt < ATTEMPTS, "TrueStatus", "the healed cluster reports %s", reply);
      run.sleep(Duration.ofSeconds(1).toNanos());
    }
  }

  private boolean allServe() {
    List<Long> serving =
        run.cluster().healthy().stream()
            .filter(SimMember::isReady)
            .flatMap(member -> member.engine().stream())
            .map(engine -> engine.context().self().value())
            .toList();
    return run.cluster().ledger().list().members().stream()
        .allMatch(member -> serving.contains(member.getID()));
  }
}
