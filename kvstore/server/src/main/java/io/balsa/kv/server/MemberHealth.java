package io.balsa.kv.server;

import io.balsa.kv.call.Fitness;
import io.balsa.kv.http.HealthSource;
import io.balsa.kv.maintenance.DiskMonitor;
import io.balsa.kv.proto.AlarmType;
import io.balsa.kv.request.MemberContext;
import io.balsa.kv.state.ReadView;
import io.balsa.kv.state.rows.Alarm;
import io.balsa.raft.model.Role.Stall;
import io.balsa.raft.spi.RaftRuntime;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Reports whether this member can serve requests. Thread-safe and non-blocking. */
final class MemberHealth implements HealthSource {
  private final MemberContext member;
  private final DiskMonitor disk;

  MemberHealth(MemberContext member, DiskMonitor disk) {
    this.member = member;
    this.disk = disk;
  }

  @Override
  public Optional<String> refusal() {
    return member.fitness().problem();
  }

  @Override
  public boolean isStarting() {
    return member.fitness().state() == Fitness.State.STARTING;
  }

  @Override
  public Collection<AlarmType> alarms() {
    Stream<AlarmType> raised = member.state().alarms().active().stream().map(Alarm::type);
    return (disk.refusesWrites() ? Stream.concat(raised, Stream.of(AlarmType.NOSPACE)) : raised)
        .toList();
  }

  @Override
  public Optional<Stall> stall() {
    return member.node().status().stall();
  }

  @Override
  public boolean hasLeader() {
    return member.hasLeader();
  }

  @Override
  public boolean isLearner() {
    return member.isLearner();
  }

  @Override
  public CompletableFuture<Void> read(boolean serializable) {
    if (!serializable && refusal().isPresent()) {
      // Fail at once on an unfit member. A read barrier would delay the response beyond the timeout
      // of most probes.
      return CompletableFuture.failedFuture(new IllegalStateException("the member isn't ready"));
    }
    // The serializable (liveness) check bypasses the read threads. If they are busy, clients should
    // use another member, but this one needs no restart.
    return serializable
        ? CompletableFuture.runAsync(this::readLocally, Runnable::run)
        : member.router().readBarrier().thenCompose(passed -> readOnReadThread());
  }

  private CompletableFuture<Void> readOnReadThread() {
    CompletableFuture<Void> read =
        CompletableFuture.runAsync(this::readLocally, member.scheduler());
    RaftRuntime.Timer timeout =
        member
            .timers()
            .schedule(
                member.router().timeout(),
                () ->
                    read.completeExceptionally(
                        new IllegalStateException(
                            "all kv-read threads are busy, or wait for the disk")));
    return read.whenComplete((done, failure) -> timeout.cancel());
  }

  private void readLocally() {
    try (ReadView view = member.state().view()) {
      if (view.currentRevision() <= 0) {
        throw new IllegalStateException("the store has no revision");
      }
    }
  }
}
