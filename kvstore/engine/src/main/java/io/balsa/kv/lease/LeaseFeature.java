package io.balsa.kv.lease;

import io.balsa.kv.call.Handlers;
import io.balsa.kv.model.MemoryPlan;
import io.balsa.kv.proto.LeaseGrantRequest;
import io.balsa.kv.proto.LeaseGrantResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.ClusterMemory;
import io.balsa.kv.request.Feature;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.request.PeerCalls;
import io.balsa.kv.request.Replica;
import io.balsa.raft.ReadMode;
import io.balsa.raft.spi.RaftRuntime;
import io.balsa.raft.spi.RaftRuntime.Lane;
import java.util.concurrent.CompletableFuture;

/** The Lease service, and the expiry of leases while this member leads. Thread-safe. */
public final class LeaseFeature implements Feature {
  private final LeaseConfig config;
  private final Lane lane;
  private final Lessor lessor;
  private final PermissionChecks checks;
  private final LeaseService service;
  private final CompletableFuture<Void> caughtUp = new CompletableFuture<>();
  private final CompletableFuture<Void> heapChecked;

  public LeaseFeature(
      MemberContext context,
      PeerCalls peers,
      LeaseConfig config,
      MemoryPlan plan,
      ClusterMemory smallest) {
    this.config = config;
    RaftRuntime runtime = context.runtime();
    this.lane = runtime.lane("lessor");
    this.lessor =
        new Lessor(
            Replica.of(context.node()), context.state().leases(), config, runtime::nanoTime, lane);
    this.checks =
        new PermissionChecks(
            context.scheduler(),
            check ->
                context
                    .node()
                    .query(
                        ReadMode.LOCAL,
                        () -> {
                          check.run();
                          return true;
                        }));
    LeaseLimit limit =
        new LeaseLimit(
            context.state().leases(),
            context.memory().leases(),
            smallest::leaseBytesMax,
            bytes -> context.state().lendCacheMemory(plan.borrowedByLeases(bytes)));
    // Check that the heap can hold the leases and users once the member has caught up. The state
    // machine checks this only when it loads a state, but a new member may receive everything from
    // the log.
    this.heapChecked =
        caughtUp.thenRun(
            () -> plan.requireRoomFor(limit.count(), context.state().auth().heapBytes()));
    context.state().addListener(lessor);
    context.state().addListener(limit);
    context.node().addListener(lessor::onStatus);
    this.service =
        new LeaseService(
            new LeaseService.Parts(
                context.router(),
                lessor,
                context.state().leases(),
                () -> context.state().events().currentRevision(),
                peers,
                runtime.random(),
                context.scheduler(),
                checks::run,
                limit,
                context.state()::auth),
            config);
    context.node().addListener(status -> service.onLeaderChange());
  }

  /** Grants a lease on behalf of the user in {@code origin}, a command without a body. Called by other services, such as Lock. */
  public CompletableFuture<LeaseGrantResponse> grant(LeaseGrantRequest request, KvCommand origin) {
    return service.grant(request, origin);
  }

  /** Returns the number of leases if this member leads, and 0 otherwise. */
  public int count() {
    return lessor.size();
  }

  /** Returns the number of overdue leases that a {@link LeaseHold} keeps while nothing attends it; 0 if this member doesn't lead. */
  public int unattendedCount() {
    return lessor.countUnattended();
  }

  /** Returns the number of leases that have expired while this member was the leader. */
  public long expiredCount() {
    return lessor.expiredCount();
  }

  @Override
  public void serve(Handlers handlers) {
    service.serve(handlers);
  }

  @Override
  public void start() {
    service.servePeers();
    lane.repeat(config.tick(), lessor::tick);
    lane.repeat(config.tick(), checks::tick);
  }

  @Override
  public void onReady() {
    caughtUp.complete(null);
  }

  @Override
  public CompletableFuture<Void> failure() {
    return heapChecked;
  }

  @Override
  public void endStreams() {
    service.endStreams();
  }

  @Override
  public void close() {
    lane.shutdown();
  }
}
