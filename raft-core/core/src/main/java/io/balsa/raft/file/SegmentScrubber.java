package io.balsa.raft.file;

import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Verifies in the background, one at a time, the segments that recovery has skipped by reading their {@link SegmentSummary}
 * instead. Not thread-safe.
 */
final class SegmentScrubber {
  private final Executor background;
  private final Map<Long, Segment> segments;
  private final Deque<Segment> unverified;
  private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

  SegmentScrubber(Executor background, Map<Long, Segment> segments, List<Segment> unverified) {
    this.background = background;
    this.segments = segments;
    this.unverified = new ArrayDeque<>(unverified);
  }

  /**
   * Starts to verify the next segment once the previous verification has ended, or throws that verification's failure. Takes the
   * newest segment first, because it stays in the log longest.
   */
  void step() {
    if (!running.isDone()) {
      return;
    }
    try {
      running.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StorageException failure ? failure : e;
    }
    unverified.removeIf(segment -> !segments.containsKey(segment.number()));
    Segment next = unverified.pollLast();
    if (next != null) {
      next.retain();
      running = CompletableFuture.runAsync(() -> verify(next), background);
    }
  }

  private static void verify(Segment segment) {
    try {
      SegmentScan scan = new SegmentScan(segment);
      for (SegmentScan.Body body = scan.next(); body != null; body = scan.next()) {
        if (RecordBody.Type.of(body.bytes().get()).equals(Optional.of(RecordBody.Type.SEALED))) {
          return;
        }
      }
      throw new DataCorruptionException(segment.path() + " is damaged at offset " + scan.offset());
    } finally {
      segment.release();
    }
  }
}
