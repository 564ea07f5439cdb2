package io.balsa.raft.recipes;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/**
 * A queue of tickets for each name in use. The first tickets of a queue hold its permits. Only the apply thread changes the
 * state; any thread may call {@link #tickets}.
 */
final class LockState implements LockOperations, Savable<LockState.Saved> {
  private volatile SortedMap<String, List<Ticket>> queues = new ConcurrentSkipListMap<>();

  /** Shared by all names, so that tokens increase although unused names are forgotten. */
  private long lastVersion;

  /** A place in a queue. Each renewal gives it a new version, and the token is its first version. */
  record Ticket(Request request, long token, long version) {}

  record Saved(long lastVersion, SortedMap<String, List<Ticket>> queues) {}

  @Override
  public long claim(Request request, boolean mayWait) {
    List<Ticket> queue = new ArrayList<>(queue(request.name()));
    if (!queue.isEmpty() && queue.get(0).request().permits() != request.permits()) {
      throw new IllegalArgumentException(
          "%s is in use with %s permits, not %s: all callers must pass the same number"
              .formatted(request.name(), queue.get(0).request().permits(), request.permits()));
    }
    long version = ++lastVersion;
    int position = position(request);
    if (position < 0) {
      position = queue.size();
      queue.add(new Ticket(request, version, version));
    } else {
      queue.set(position, new Ticket(request, queue.get(position).token(), version));
    }
    boolean hasPermit = position < request.permits();
    if (!hasPermit && !mayWait) {
      queue.remove(position);
    }
    queues.put(request.name(), List.copyOf(queue));
    return hasPermit ? queue.get(position).token() : 0;
  }

  @Override
  public void release(Request request) {
    remove(request.name(), ticket -> ticket.request().equals(request));
  }

  @Override
  public void expire(SortedSet<Long> versions) {
    queues.keySet().forEach(name -> remove(name, ticket -> versions.contains(ticket.version())));
  }

  private void remove(String name, Predicate<Ticket> isRemoved) {
    List<Ticket> rest = queue(name).stream().filter(isRemoved.negate()).toList();
    queues.compute(name, (key, before) -> rest.isEmpty() ? null : rest);
  }

  @Override
  public boolean isWaiting(Request request) {
    return position(request) >= request.permits();
  }

  @Override
  public Optional<String> leader(String name) {
    return queue(name).stream().findFirst().map(ticket -> ticket.request().candidate());
  }

  private int position(Request request) {
    return queue(request.name()).stream().map(Ticket::request).toList().indexOf(request);
  }

  private List<Ticket> queue(String name) {
    return queues.getOrDefault(name, List.of());
  }

  List<Ticket> tickets() {
    return queues.values().stream().flatMap(List::stream).toList();
  }

  @Override
  public Saved save() {
    return new Saved(lastVersion, new TreeMap<>(queues));
  }

  @Override
  public void load(Saved saved) {
    lastVersion = saved.lastVersion();
    queues = new ConcurrentSkipListMap<>(saved.queues());
  }
}
