package io.balsa.spring;

import io.balsa.raft.server.LeaderElection;
import io.balsa.raft.server.LockHold;
import io.balsa.raft.server.ReplicatedLocks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;

/** Campaigns for the application's roles while the context is running, and publishes Spring Integration's events. */
final class LeadershipEvents implements SmartLifecycle {
  private static final Logger log = LoggerFactory.getLogger(LeadershipEvents.class);

  private final ReplicatedLocks locks;
  private final RaftProperties properties;
  private final ApplicationContext context;
  private volatile List<LeaderElection> elections = List.of();

  /**
   * Read-locked while the event for a granted role is published, and write-locked to stop. A role must not be released while its
   * listeners are starting to work.
   */
  private final ReadWriteLock granting = new ReentrantReadWriteLock();

  LeadershipEvents(ReplicatedLocks locks, RaftProperties properties, ApplicationContext context) {
    this.locks = locks;
    this.properties = properties;
    this.context = context;
  }

  @Override
  public void start() {
    elections = properties.leaderRoles().stream().map(this::campaign).toList();
  }

  /**
   * Starts the election for a role. Its name includes the application's name, because different applications can use the same
   * cluster, and each has its own leader.
   */
  private LeaderElection campaign(String role) {
    String application =
        context.getEnvironment().getProperty("spring.application.name", "application");
    return locks.elect(
        "roles/" + application + "/" + role, properties.name(), hold -> lead(role, hold));
  }

  private void lead(String role, LockHold hold) {
    granting.readLock().lock();
    try {
      if (hold.isValid()) {
        grant(new Leadership(role, hold, hold.lost()));
      }
    } finally {
      granting.readLock().unlock();
    }
  }

  private void grant(Leadership leadership) {
    try {
      context.publishEvent(new OnGrantedEvent(this, leadership, leadership.role()));
    } catch (RuntimeException e) {
      // Keeps the role, as Spring Integration's initiators do. The listener would fail on the next
      // instance too, and the other listeners would be started and stopped without end.
      log.error("a listener has failed at the grant of the role {}", leadership.role(), e);
    } finally {
      var _ = leadership.ended().thenRun(() -> revoke(leadership));
    }
  }

  private void revoke(Leadership leadership) {
    try {
      context.publishEvent(new OnRevokedEvent(this, leadership, leadership.role()));
    } catch (RuntimeException e) {
      log.error("a listener has failed at the end of the role {}", leadership.role(), e);
    } finally {
      leadership.hold().close();
    }
  }

  @Override
  public void stop() {
    boolean isLocked = false;
    try { // limited, because a listener may itself be waiting for the application to stop
      isLocked = granting.writeLock().tryLock(properties.lockTtl().toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    elections.forEach(LeaderElection::close);
    elections = List.of();
    if (isLocked) {
      granting.writeLock().unlock();
    }
  }

  @Override
  public boolean isRunning() {
    return !elections.isEmpty();
  }

  private record Leadership(String role, LockHold hold, CompletableFuture<Void> ended)
      implements Context {
    @Override
    public boolean isLeader() {
      return !ended.isDone() && hold.isValid();
    }

    @Override
    public void yield() {
      ended.complete(null);
    }

    @Override
    public String getRole() {
      return role;
    }
  }
}
