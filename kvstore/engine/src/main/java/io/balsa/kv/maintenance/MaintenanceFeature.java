package io.balsa.kv.maintenance;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** The Maintenance and Standby services, the storage quota, and the consistency check. Thread-safe. */
public final class MaintenanceFeature implements Feature {
  private final QuotaEnforcer quota;
  private final Duration comparisonPause;
  private final ConsistencyChecker checker;
  private final MaintenanceService service;

  /**
   * The feature starts and closes the quota enforcer.
   *
   * @param roundTrips receives the round-trip times to the other voters
   */
  public MaintenanceFeature(
      MemberContext context,
      QuotaEnforcer quota,
      PeerCalls peers,
      Duration comparisonPause,
      BiConsumer<MemberId, Duration> roundTrips) {
    this.quota = quota;
    this.comparisonPause = comparisonPause;
    this.checker = new ConsistencyChecker(context, peers, roundTrips);
    InitialDataCheck.serve(context.runtime(), context.state(), peers);
    this.service = new MaintenanceService(context, quota);
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
  }

  @Override
  public void start() {
    checker.start(comparisonPause);
    quota.start();
  }

  @Override
  public CompletableFuture<Void> failure() {
    return checker.outvoted();
  }

  @Override
  public void close() {
    try (service) {
      quota.close();
    }
  }
}
