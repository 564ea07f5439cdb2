package io.balsa.spring;

import io.balsa.raft.recipes.Savable;
import java.util.Map;
import java.util.TreeMap;

/** ShedLock's locks, which end at a time of the callers' wall clocks, and outlive their holders. Times are in milliseconds. */
interface JobLeases {
  record Lease(String holder, long until) {}

  /** Returns whether the job was free. */
  boolean acquire(String job, Lease lease, long now);

  /** Changes the end of a lease. Returns false if it has already ended. */
  boolean update(String job, Lease lease, long now);

  final class State implements JobLeases, Savable<Map<String, Lease>> {
    /** An ended lease must still refuse the requests that were sent before its end, and were delayed. */
    private static final long RETENTION_MILLIS = 300_000;

    private Map<String, Lease> leases = new TreeMap<>();

    @Override
    public boolean acquire(String job, Lease lease, long now) {
      leases.values().removeIf(old -> old.until() <= now - RETENTION_MILLIS);
      leases.computeIfPresent(job, (name, old) -> old.until() <= now ? null : old);
      return leases.putIfAbsent(job, lease) == null;
    }

    @Override
    public boolean update(String job, Lease lease, long now) {
      Lease old = leases.get(job);
      boolean isHeld = old != null && old.holder().equals(lease.holder()) && old.until() > now;
      if (isHeld) {
        leases.put(job, lease);
      }
      return isHeld;
    }

    @Override
    public Map<String, Lease> save() {
      return new TreeMap<>(leases);
    }

    @Override
    public void load(Map<String, Lease> saved) {
      leases = new TreeMap<>(saved);
    }
  }
}
