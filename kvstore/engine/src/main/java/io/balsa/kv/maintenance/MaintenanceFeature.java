package io.balsa.kv.maintenance;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** The Maintenance, health and reflection services, the storage quota, and the consistency check. Thread-safe. */
public final class MaintenanceFeature implements Feature {
  private final QuotaEnforcer quota;
  private final Duration comparisonPause;
  private final ConsistencyChecker checker;
  private final HealthService health = new HealthService();
  private final MaintenanceService service;
  private final StandbyService standby;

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
    this.standby = new StandbyService(context.router());
    this.service = new MaintenanceService(context, quota);
  }

  @Override
  public List<ServerServiceDefinition> services() {
    return List.of(
        service.bindService(),
        standby.bindService(),
        health.bindService(),
        ProtoReflectionServiceV1.newInstance().bindService(),
        oldReflection());
  }

  /** The v1alpha reflection service, for older tools. */
  @SuppressWarnings("deprecation")
  private static ServerServiceDefinition oldReflection() {
    return ProtoReflectionService.newInstance().bindService();
  }

  @Override
  public void start() {
    checker.start(comparisonPause);
    quota.start();
  }

  @Override
  public void onReady() {
    health.serve();
  }

  @Override
  public void endStreams() {
    health.stop();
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
