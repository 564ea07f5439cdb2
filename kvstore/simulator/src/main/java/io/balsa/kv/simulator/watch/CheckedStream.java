package io.balsa.kv.simulator.watch;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.watch.WatchChecker;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Checks the responses of one watch stream, and tracks those that are still due. A wrong response causes an {@link
 * AssertionError}.
 */
final class CheckedStream {

  /** The watch id of rejections, and of progress responses for the whole stream. */
  private static final long NO_WATCH = -1;

  private final SimCall call;
  private final History history;
  private final EventSource member;
  private final Deque<Creation> creations = new ArrayDeque<>();
  private final Map<Long, WatchChecker> watchers = new TreeMap<>();
  private final Map<Long, Long> startRevisions = new TreeMap<>();
  private final Set<Long> cancellations = new TreeSet<>();

  /** The revision that a progress response has yet to reach; 0 if none is owed. */
  private long progressOwed;

  private boolean hasRequestedProgress;

  private final long responseBytesMax;
  private WatchResponse previous = WatchResponse.getDefaultInstance();

  /** @param revision the member's revision when it received the request */
  private record Creation(WatchCreateRequest request, long revision) {}

  CheckedStream(SimCall call, History history) {
    this.call = call;
    this.history = history;
    this.responseBytesMax =
        call.member().engine().orElseThrow().context().memory().responses().bytesMax();
    this.member = call.member().engine().orElseThrow().context().state().events();
  }

  void onRequest(WatchRequest request) {
    if (request.hasCreateRequest()) {
      creations.add(new Creation(request.getCreateRequest(), member.currentRevision()));
    } else if (request.hasCancelRequest()) {
      cancellations.add(request.getCancelRequest().getWatchId());
    } else if (request.hasProgressRequest()) {
      hasRequestedProgress = true;
      progressOwed = member.currentRevision();
    }
    excuseProgress();
  }

  /**
   * Stops expecting a progress response if the stream has no watch, or one that starts after the next revision. Such a stream
   * gets none.
   */
  private void excuseProgress() {
    if (watchers.isEmpty()
        || startRevisions.values().stream().anyMatch(start -> start > progressOwed + 1)
        || creations.stream()
            .anyMatch(next -> next.request().getStartRevision() > progressOwed + 1)) {
      progressOwed = 0;
    }
  }

  void onResponse(WatchResponse response) {
    long revision = response.getHeader().getRevision();
    long id = response.getWatchId();
    check(revision <= member.currentRevision(), "it is ahead of its member");
    check(response.getSerializedSize() <= responseBytesMax, "it exceeds the member's memory");
    WatchChecker.checkOrder(previous, response);
    previous = response;
    if (response.getCreated()) {
      onCreated(creations.remove(), response);
    } else if (id == NO_WATCH) {
      check(hasRequestedProgress, "the stream has never requested progress");
      watchers.values().forEach(watcher -> watcher.onProgress(revision));
      progressOwed = revision >= progressOwed ? 0 : progressOwed;
    } else {
      check(watchers.containsKey(id), "there is no such watch");
      WatchChecker watcher = Objects.requireNonNull(watchers.get(id));
      if (isTooLarge(response)) {
        watcher.checkTooLarge(response.getCompactRevision() - 1, responseBytesMax);
      }
      watcher.onResponse(response);
      if (response.getCanceled()) {
        onCanceled(id, response);
      }
    }
  }

  static boolean isTooLarge(WatchResponse response) {
    return response.getCompactRevision() > 0 && !response.getCancelReason().isEmpty();
  }

  private void onCreated(Creation creation, WatchResponse response) {
    WatchCreateRequest request = creation.request();
    long id = response.getWatchId();
    check(response.getHeader().getRevision() >= creation.revision(), "its revision is outdated");
    if (response.getCanceled()) {
      check(!response.getCancelReason().isEmpty(), "it rejects a watch without a reason");
      return;
    }
    check(
        !watchers.containsKey(id) && (request.getWatchId() == 0 || request.getWatchId() == id),
        "its id is wrong");
    // As in etcd, the previous version is lost once the event's revision is compacted.
    Predicate<Event> mayLackPrevKv =
        event -> event.getKv().getModRevision() <= member.compactedRevision();
    watchers.put(
        id, new WatchChecker("watch " + id, request, response, history::events, mayLackPrevKv));
    startRevisions.put(id, request.getStartRevision());
  }

  private void onCanceled(long id, WatchResponse response) {
    long compacted = response.getCompactRevision();
    boolean hasReason = cancellations.contains(id) || !response.getCancelReason().isEmpty();
    check(
        compacted == 0
            ? hasReason
            : isTooLarge(response) || compacted <= member.compactedRevision(),
        "there is no reason to cancel the watch");
    watchers.remove(id);
    startRevisions.remove(id);
    excuseProgress();
  }

  /** Describes a response that the member has yet to send. */
  Optional<String> owed() {
    if (!creations.isEmpty() || progressOwed > 0) {
      return Optional.of(
          call + ": the response to a " + (progressOwed > 0 ? "progress request" : "creation"));
    }
    return watchers.values().stream()
        .flatMap(watcher -> watcher.owedThrough(history.revision()).stream())
        .findFirst()
        .map(event -> call + ": revision " + event.getKv().getModRevision());
  }

  private static void check(boolean condition, String problem) {
    if (!condition) {
      throw new AssertionError(problem);
    }
  }
}
