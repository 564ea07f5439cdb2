package io.balsa.kv.simulator.lease;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.simulator.client.SimClient;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Clients that share the ids of leases, and move keys between them. */
public final class LeaseWorkload implements Workload, MemberListener {
  private final StoreRun run;
  private final LeaseLedger ledger;
  private final LocalLeases local;
  private final List<LeaseClient> clients = new ArrayList<>();

  public LeaseWorkload(StoreRun run) {
    this.run = run;
    this.ledger = LeaseOracle.of(run).ledger();
    this.local = new LocalLeases(run, ledger);
  }

  @Override
  public void start() {
    run.cluster().addListener(this);
    run.cluster().addListener(local);
    run.cluster().clients().observe(local);
    Stalls stalls = new Stalls(run, "balsa-apply", "balsa-apply", "balsa-log");
    for (int i = 1; i <= run.clients(3); i++) {
      SimClient client = run.cluster().clients().create("lease" + i);
      clients.add(new LeaseClient(run, i == 2 ? client.requireLeader() : client, ledger, stalls));
    }
    clients.forEach(client -> run.after(run.electionNanos(), client::act));
  }

  /** Often stalls the lease thread of a new leader, which must load the leases. */
  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    Stalls stalls = new Stalls(run, "lessor");
    engine.context().node().addListener(status -> stalls.strike(status.isLeader() ? 70 : 0));
  }

  @Override
  public void onPhase(Phase phase) {
    local.liftLimit();
  }

  @Override
  public Optional<String> unsettled() {
    return clients.stream().allMatch(LeaseClient::hasEnded)
        ? Optional.empty()
        : Optional.of("the end of keep-alive streams");
  }
}
