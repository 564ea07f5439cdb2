package io.balsa.kv.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.RequestModel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/**
 * Checks the responses of one watcher against the history, and throws an {@link AssertionError} for a wrong one. etcd's
 * guarantees (ordered, unique, reliable, atomic, resumable, bookmarkable) together mean: each response contains exactly the
 * watcher's events between the revision of the previous response and its own.
 */
public final class WatchChecker {

  private final String name;
  private final WatchCreateRequest request;
  private final LongFunction<List<Event>> history;
  private final Predicate<Event> mayLackPrevKv;

  /** The events of the fragments so far. */
  private final List<Event> received = new ArrayList<>();

  private long reportedRevision;
  private int delivered;
  private boolean isCanceled;
  private long compactRevision;

  /**
   * @param history returns the events of a revision, with their {@code prev_kv}
   * @param mayLackPrevKv whether a compaction may have removed the previous version
   */
  public WatchChecker(
      String name,
      WatchCreateRequest request,
      WatchResponse created,
      LongFunction<List<Event>> history,
      Predicate<Event> mayLackPrevKv) {
    this.name = name;
    this.request = request;
    this.history = history;
    this.mayLackPrevKv = mayLackPrevKv;
    long start = request.getStartRevision();
    this.reportedRevision = start == 0 ? created.getHeader().getRevision() : start - 1;
    check(created.getCreated() && created.getEventsCount() == 0, "isn't a creation", created);
  }

  /** Checks the next response for this watcher. */
  public void onResponse(WatchResponse response) {
    check(!isCanceled, "follows the cancellation", response);
    check(!response.getCreated(), "repeats the creation", response);
    if (response.getCanceled()) {
      isCanceled = true;
      compactRevision = response.getCompactRevision();
      check(
          compactRevision == 0 || compactRevision > reportedRevision + 1,
          "cancels although the next revision isn't compacted",
          response);
      return;
    }
    received.addAll(response.getEventsList());
    if (response.getFragment()) {
      check(request.getFragment(), "is a fragment that wasn't requested", response);
    } else {
      advanceTo(response.getHeader().getRevision());
    }
  }

  /** Checks two consecutive responses of a stream. etcd's client joins all fragments in one buffer, with the first header. */
  public static void checkOrder(WatchResponse previous, WatchResponse next) {
    boolean continues =
        next.getWatchId() == previous.getWatchId()
            && (next.getCanceled()
                || next.getHeader().getRevision() == previous.getHeader().getRevision());
    if (previous.getFragment() && !continues) {
      throw new AssertionError("it interrupts the fragments of watch " + previous.getWatchId());
    }
  }

  /** Checks that a revision may be refused, assuming that the objects of an event take at most 512 bytes. */
  public void checkTooLarge(long revision, long memoryBytes) {
    long bytes =
        owedThrough(revision).stream()
            .mapToLong(
                event -> 512 + (request.getPrevKv() ? event : event.getKv()).getSerializedSize())
            .sum();
    check(!request.getFragment() && bytes > memoryBytes, "could have been sent", revision);
    check(owedThrough(revision - 1).isEmpty(), "is refused before earlier events", revision);
  }

  /** Checks that exactly the events up to a reported revision have been received. */
  public void onProgress(long revision) {
    check(received.isEmpty(), "is reported between two fragments", revision);
    advanceTo(revision);
  }

  private void advanceTo(long revision) {
    check(revision >= reportedRevision, "is reported, so a resumed watch repeats events", revision);
    List<Event> expected = owedThrough(revision);
    for (int i = 0; i < expected.size(); i++) {
      Event next = expected.get(i);
      check(i < received.size() && isFormOf(next, received.get(i)), "is missing or wrong", next);
    }
    check(received.size() == expected.size(), "has too many events", received);
    delivered += received.size();
    received.clear();
    reportedRevision = revision;
  }

  private boolean isFormOf(Event expected, Event event) {
    if (event.hasPrevKv()) {
      return request.getPrevKv() && event.equals(expected);
    }
    boolean needsPrevKv =
        request.getPrevKv() && expected.hasPrevKv() && !mayLackPrevKv.test(expected);
    return !needsPrevKv
        && event.getType() == expected.getType()
        && event.getKv().equals(expected.getKv());
  }

  /** Returns the events up to a revision that the watcher has yet to receive. */
  public List<Event> owedThrough(long revision) {
    List<Event> owed = new ArrayList<>();
    for (long next = reportedRevision + 1; next <= revision && !isCanceled; next++) {
      for (Event event : history.apply(next)) {
        if (matches(event)) {
          owed.add(event);
        }
      }
    }
    return owed;
  }

  private boolean matches(Event event) {
    FilterType filter =
        event.getType() == Event.EventType.DELETE ? FilterType.NODELETE : FilterType.NOPUT;
    return RequestModel.contains(event.getKv().getKey(), request.getKey(), request.getRangeEnd())
        && !request.getFiltersList().contains(filter);
  }

  private void check(boolean condition, String problem, Object subject) {
    if (!condition) {
      throw new AssertionError(
          "%s (%s) after revision %d: {%s} %s"
              .formatted(name, request, reportedRevision, subject, problem));
    }
  }

  boolean isCanceled() {
    return isCanceled;
  }

  boolean compacted() {
    return compactRevision > 0;
  }

  int delivered() {
    return delivered;
  }
}
