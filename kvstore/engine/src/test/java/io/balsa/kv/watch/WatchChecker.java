package io.balsa.kv.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.KeyRange;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.model.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Checks the responses of one watcher against the complete history. etcd's guarantees (ordered, unique, reliable, atomic,
 * resumable, bookmarkable) together mean: the received events are a prefix of the expected ones, end at a revision boundary, and
 * include all events up to each reported revision.
 */
final class WatchChecker {
  private final String name;
  private final WatchCreateRequest request;
  private final List<Event> expected = new ArrayList<>();
  private final long createdRevision;
  private final Set<Long> compactions;
  private int delivered;
  private boolean inFragment;
  private long reportedRevision;
  private boolean isCanceled;
  private long compactRevision;

  WatchChecker(String name, WatchCreateRequest request, WatchResponse created, TestStore store) {
    this.name = name;
    this.compactions = store.compactions();
    this.request = request;
    this.createdRevision = created.getHeader().getRevision();
    assertThat(created.getCreated()).as("%s: first response is the creation", name).isTrue();
    assertThat(created.getEventsCount()).as("%s: creation has no events", name).isZero();
    long start = request.getStartRevision() == 0 ? createdRevision + 1 : request.getStartRevision();
    this.reportedRevision = start - 1;
    for (RevisionEvents revision : store.history()) {
      if (revision.revision() >= start) {
        revision.events().stream()
            .filter(this::matches)
            .map(this::inRequestedForm)
            .forEach(expected::add);
      }
    }
  }

  private boolean matches(Event event) {
    KeyRange range =
        new KeyRange(
            Bytes.wrap(request.getKey().toByteArray()),
            Bytes.wrap(request.getRangeEnd().toByteArray()));
    FilterType filter =
        event.getType() == Event.EventType.DELETE ? FilterType.NODELETE : FilterType.NOPUT;
    return range.contains(FakeHistory.keyOf(event)) && !request.getFiltersList().contains(filter);
  }

  private Event inRequestedForm(Event event) {
    return request.getPrevKv() ? event : event.toBuilder().clearPrevKv().build();
  }

  /** Checks the next response for this watcher. */
  void onResponse(WatchResponse response) {
    assertThat(isCanceled).as("%s: response after cancellation: %s", name, response).isFalse();
    assertThat(response.getCreated()).as("%s: repeated creation", name).isFalse();
    if (response.getCanceled()) {
      isCanceled = true;
      compactRevision = response.getCompactRevision();
      if (compactRevision != 0) {
        assertThat(compactRevision)
            .as("%s: next revision is compacted", name)
            .isGreaterThan(reportedRevision + 1);
      }
      return;
    }
    for (Event event : response.getEventsList()) {
      assertThat(delivered).as("%s: unexpected event %s", name, event).isLessThan(expected.size());
      Event next = expected.get(delivered);
      if (!event.hasPrevKv() && mayBeCompacted(next)) {
        next = next.toBuilder().clearPrevKv().build();
      }
      assertThat(event).as("%s: event %d", name, delivered).isEqualTo(next);
      delivered++;
    }
    inFragment = response.getFragment();
    assertThat(inFragment && !request.getFragment())
        .as("%s: fragment without request", name)
        .isFalse();
    if (!inFragment) {
      onProgress(response.getHeader().getRevision());
    }
  }

  /** Returns whether the previous value may be missing: the hub reads large ones later from the history. */
  private boolean mayBeCompacted(Event event) {
    long revision = event.getKv().getModRevision();
    return compactions.contains(revision)
        || (event.getPrevKv().getValue().size() > FakeHistory.LARGE_BYTES
            && compactions.stream().anyMatch(compacted -> compacted > revision));
  }

  /** Checks that all events up to a reported revision have been received. */
  void onProgress(long revision) {
    assertThat(inFragment).as("%s: progress between two fragments", name).isFalse();
    if (delivered > 0) {
      long last = expected.get(delivered - 1).getKv().getModRevision();
      assertThat(revision)
          .as("%s: header revision covers the events", name)
          .isGreaterThanOrEqualTo(last);
    }
    if (delivered < expected.size()) {
      long nextRevision = expected.get(delivered).getKv().getModRevision();
      assertThat(nextRevision)
          .as("%s: missing event at or before reported revision %d", name, revision)
          .isGreaterThan(revision);
    }
    reportedRevision = Math.max(reportedRevision, revision);
  }

  /** Checks at the end of the run that no event is missing, unless the watch was cancelled. */
  void checkComplete() {
    if (!isCanceled) {
      assertThat(delivered).as("%s: number of events", name).isEqualTo(expected.size());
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
