package io.balsa.kv.simulator.oracle;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.server.directory.MemberIdentity;
import io.balsa.kv.simulator.member.Exit;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.member.SimMember;
import io.balsa.kv.simulator.run.MemberLedger;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Checks that no member stops, refuses to start, or reports its removal without a cause. */
public final class ExitOracle implements Workload, MemberListener {
  private final StoreRun run;
  private final Map<SimMember, Long> diskErrorsAtLastExit = new HashMap<>();

  public ExitOracle(StoreRun run) {
    this.run = run;
    run.cluster().addListener(this);
  }

  @Override
  public void onExited(MemberProcess process, Exit exit) {
    SimMember member = process.member();
    MemberLedger ledger = run.cluster().ledger();
    Optional<MemberId> id = member.identity().map(MemberIdentity::member);
    boolean hasDiskFailed = member.disk().errors() > diskErrorsAtLastExit.getOrDefault(member, 0L);
    diskErrorsAtLastExit.put(member, member.disk().errors());
    Throwable cause = exit.cause();
    boolean reportsDamage = cause != null && DataCorruptionException.findIn(cause).isPresent();
    // A machine without an identity may exit for any reason. It has no data to lose, and the
    // liveness check demands that it joins in the end.
    boolean hasCause =
        id.isEmpty()
            || switch (exit.reason()) {
              case STOPPED, CRASHED -> true;
              case REMOVED -> hasLeft(id.get().toNodeId());
              case REFUSED, FAILED ->
                  ledger.isImpaired(id.get().toNodeId())
                      || (hasDiskFailed && !reportsDamage)
                      || isLeftOutOfUpgrade(id.get().toNodeId(), exit);
            };
    if (!hasCause) {
      run.violation(
              "NoExitWithoutCause",
              "%s exits as %s: %s\n%s",
              member,
              exit.reason(),
              exit.message(),
              run.cluster())
          .initCause(cause);
    }
    run.reach("exit-" + exit.reason());
    if (id.isPresent() && isLeftOutOfUpgrade(id.get().toNodeId(), exit)) {
      run.reach("removed member left out of the upgrade");
    }
  }

  /**
   * Returns whether a removed member has stopped because its build is too old. A finalization doesn't wait for removed members, and
   * may reach them together with the news of their removal.
   */
  private boolean isLeftOutOfUpgrade(NodeId node, Exit exit) {
    return hasLeft(node) && exit.message().endsWith("Upgrade this node");
  }

  private boolean hasLeft(NodeId node) {
    MemberLedger ledger = run.cluster().ledger();
    return !ledger.committed().contains(node) && ledger.isRemovalRequested(node);
  }
}
