package io.balsa.raft.archive;

import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeStoppedException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The work of an archiver during one leadership. Decisions run on its lane, and calls of the store on its pool. */
final class UploadSession {
  final Archiver archiver;
  final RaftNode<?> node;
  final ArchiverConfig config;
  final Timeline timeline;
  final TimelineReader reader;

  private volatile boolean isStopped;
  private volatile @Nullable SnapshotUpload upload;

  UploadSession(Archiver archiver, Timeline timeline) {
    this.archiver = archiver;
    this.node = archiver.node;
    this.config = archiver.config;
    this.timeline = timeline;
    this.reader = archiver.archive.read(timeline.id());
  }

  boolean isStopped() {
    return isStopped;
  }

  void stop() {
    isStopped = true;
    Optional.ofNullable(upload).ifPresent(SnapshotUpload::release);
  }

  /** Passes the result of a step to the lane, or reports its failure and calls {@code retry} after a pause. */
  <T> void then(String action, CompletableFuture<T> step, Consumer<T> next, Runnable retry) {
    var unused =
        step.whenCompleteAsync(
            (result, failure) -> {
              if (!isStopped && failure == null) {
                archiver.onOutcome(action, null);
                later(Duration.ZERO, () -> next.accept(result));
              } else if (!isStopped) {
                if (!(cause(failure) instanceof NodeStoppedException)) { // The archiver ends, too.
                  archiver.onOutcome(action, cause(failure));
                }
                later(config.uploadInterval(), retry);
              }
            },
            archiver.lane);
  }

  void later(Duration delay, Runnable task) {
    Runnable guarded =
        () -> {
          if (!isStopped) {
            task.run();
          }
        };
    if (delay.isZero()) {
      archiver.lane.execute(guarded);
    } else {
      archiver.lane.schedule(delay, guarded);
    }
  }

  <T> CompletableFuture<T> blocking(Callable<T> task) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            checkRunning();
            return task.call();
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        archiver.pool);
  }

  /** Captures and uploads the current state. Only one call may be in progress. */
  CompletableFuture<LogPoint> uploadSnapshot() {
    SnapshotUpload next = new SnapshotUpload(this);
    upload = next;
    return node.capture(next::onCaptured)
        .thenCompose(meta -> blocking(() -> next.upload(meta)))
        .whenComplete((point, failure) -> next.release());
  }

  void put(String name, Bytes body) throws IOException {
    checkRunning();
    archiver.archive.put(name, body, node.runtime().secureRandom());
    archiver.onUploaded(body.size());
  }

  /** Deletes the objects with the prefix whose names precede {@code end}. */
  void deleteBefore(String prefix, String end) throws IOException {
    ObjectStore store = archiver.archive.store;
    List<String> page = store.list(prefix, "");
    for (; !page.isEmpty(); page = store.list(prefix, page.get(page.size() - 1))) {
      for (String name : page) {
        if (name.compareTo(end) >= 0) {
          return;
        }
        checkRunning();
        store.delete(name);
      }
    }
  }

  void checkRunning() throws IOException {
    if (isStopped) {
      throw new IOException("this node no longer archives");
    }
  }

  static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }
}
