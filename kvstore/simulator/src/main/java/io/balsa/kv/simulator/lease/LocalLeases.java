package io.balsa.kv.simulator.lease;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.engine.Engine;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.LeaseLeasesResponse;
import io.balsa.kv.proto.LeaseStatus;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks what a member answers from its own state: the list of leases, and their limit. Some runs lower the limit. */
final class LocalLeases implements CallOracle, MemberListener {
  private static final int LEASE_BYTES = 256;
  private static final int LOW_LIMIT = 5;

  private final StoreRun run;
  private final boolean hasLowLimit;
  private final LeaseLedger ledger;
  private final List<MemoryBudget.Reservation> withheld = new ArrayList<>();
  private final Map<SimCall, List<Incarnation>> atArrival = new HashMap<>();

  LocalLeases(StoreRun run, LeaseLedger ledger) {
    this.run = run;
    this.ledger = ledger;
    this.hasLowLimit = run.enables("lease-limit", 15);
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    if (isLimited()) {
      MemoryBudget budget = engine.context().memory().leases();
      MemoryBudget.Reservation rest = budget.open();
      rest.set(budget.bytesMax() - LOW_LIMIT * LEASE_BYTES);
      withheld.add(rest);
    }
  }

  private boolean isLimited() {
    return hasLowLimit && run.phase() == Phase.FAULTS;
  }

  /** Restores the usual limit on the number of leases. Must be called when the faults end. */
  void liftLimit() {
    withheld.forEach(MemoryBudget.Reservation::close);
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (call.rpc() == Rpc.LEASE_LEASES || call.rpc() == Rpc.LEASE_GRANT) {
      atArrival.put(call, ledger.appliedBy(call.member()));
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    List<Incarnation> before = atArrival.getOrDefault(call, List.of());
    if (response instanceof LeaseGrantResponse) {
      run.check(
          !isLimited() || before.size() < LOW_LIMIT,
          "LeaseLimit",
          "%s succeeds despite %s",
          call,
          before);
    } else if (response instanceof LeaseLeasesResponse list) {
      List<Long> ids = list.getLeasesList().stream().map(LeaseStatus::getID).toList();
      boolean isComplete =
          before.stream()
              .filter(Incarnation::exists)
              .allMatch(lease -> Collections.frequency(ids, lease.id) == 1);
      boolean isExact = !isUnchanged(call) || ids.size() == before.size();
      run.check(
          isComplete && isExact, "LeaseResponses", "%s lists %s, but had %s", call, ids, before);
    }
  }

  @SuppressWarnings("ReferenceEquality") // Equal lists could hide a lease that came and went.
  private boolean isUnchanged(SimCall call) {
    return atArrival.get(call) == ledger.appliedBy(call.member());
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    List<Incarnation> before = atArrival.remove(call);
    if (before != null && Statuses.is(status, KvError.TOO_MANY_LEASES)) {
      run.reach("lease limit reached");
      run.check(
          hasLowLimit && before.size() >= LOW_LIMIT,
          "LeaseLimit",
          "%s is refused with only %s",
          call,
          before);
    }
  }
}
