package io.balsa.kv.admin;

import io.balsa.kv.backup.BackupFeature;
import io.balsa.kv.call.Handlers;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.health.Redaction;
import io.balsa.kv.lease.LeaseFeature;
import io.balsa.kv.proto.admin.HealthReport;
import io.balsa.kv.proto.admin.MemberDetails;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.PeerMethod;
import io.balsa.kv.watch.WatchFeature;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The Admin service, and the measurements that it reports. Thread-safe. */
public final class AdminFeature implements Feature {
  private final PeerCalls peers;
  private final MemberReport report;
  private final ViewExchange views;
  private final StatusCollector collector;
  private final AdminService service;
  private final Upgrades upgrades;
  private final MemberContext context;

  public AdminFeature(
      MemberContext context,
      CallTimers timers,
      PeerCalls peers,
      MemberObserver observer,
      WatchFeature watches,
      LeaseFeature leases,
      BackupFeature backup,
      long quotaBytes) {
    this.context = context;
    this.peers = peers;
    ElectionHistory elections = new ElectionHistory(context.runtime());
    context.node().addListener(elections::onStatus);
    this.report =
        new MemberReport(
            context,
            timers,
            elections,
            observer,
            new MemberReport.Counts(
                watches.hub()::watcherCount,
                leases::count,
                leases::unattendedCount,
                backup::status,
                quotaBytes));
    this.views = new ViewExchange(context, peers, report);
    this.collector = new StatusCollector(context, views);
    this.service = new AdminService(context, peers, collector);
    this.upgrades = new Upgrades(context, collector);
  }

  /** Returns the reduced health report that any caller may see without a permission. Completes within a few seconds. */
  public CompletableFuture<HealthReport> health() {
    return collector.status().thenApply(status -> Redaction.forPublic(status).getHealth());
  }

  /** Returns the current details of this member, without the status of its backup. */
  public MemberDetails details() {
    return report.details();
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
    handlers.unary(
        Rpc.FINALIZE_UPGRADE, (request, call) -> upgrades.finalizeUpgrade(call.caller()));
  }

  @Override
  public void start() {
    context.timers().repeat(Duration.ofSeconds(1), upgrades::catchUp);

    peers.serve(PeerMethod.MOVE_LEADER, service::moveLeaderLocally);
    views.start();
  }
}
