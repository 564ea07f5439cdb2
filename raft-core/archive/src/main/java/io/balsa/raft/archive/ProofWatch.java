package io.balsa.raft.archive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks, on a node that doesn't lead, that it could take over the archiving: it must reach the timeline with its own settings,
 * and see the leader's periodic proofs of restorability there. Confined to the archiver's lane.
 */
final class ProofWatch {
  static final String PROBE = "use the object store";
  private static final String READ = "find the group's archive from this node";

  private final Archiver archiver;
  private boolean isProbed;
  private boolean isBusy;

  ProofWatch(Archiver archiver) {
    this.archiver = archiver;
  }

  /**
   * Tests this node's access to the object store until that has passed once. Afterwards, reads when the leader last confirmed
   * that the archive is restorable.
   *
   * @param followed the timeline that another node should be writing
   */
  void poll(Optional<Archiver.Target> followed) {
    if (!isBusy && !isProbed) {
      run(
          PROBE,
          null,
          () -> {
            StoreProbe.run(archiver.archive.store, archiver.node);
            return true;
          },
          passed -> {
            isProbed = passed;
            poll(archiver.followed());
          });
    } else if (!isBusy && followed.isPresent()) {
      Timeline timeline = followed.get().timeline();
      run(
          READ,
          timeline,
          () -> readHead(followed.get()),
          head ->
              head.ifPresent(found -> {
                archiver.onProofSeen(timeline, found.provenMillis());
                archiver.onArchived(timeline, found.end().index());
              }));
    }
  }

  private Optional<TimelineHead> readHead(Archiver.Target target) throws IOException {
    TimelineReader reader = archiver.archive.read(target.timeline().id());
    Optional<TimelineHead> head = reader.intactHead();
    List<Writer> writers = target.registry().map(Writer.Registry::writers).orElse(List.of());
    if (head.isEmpty() && !writers.isEmpty()) {
      UploadSession.requireLocation(reader, writers.get(0));
    }
    return head;
  }

  /**
   * Runs a blocking call of the object store in the background, reports its outcome, and passes its result to {@code next}.
   *
   * @param about the result is dropped if this node no longer follows this timeline
   */
  private <T> void run(
      String action, @Nullable Timeline about, Callable<T> call, Consumer<T> next) {
    isBusy = true;
    var _ =
        archiver
            .blocking(call)
            .whenCompleteAsync(
                (result, failure) -> {
                  isBusy = false;
                  if (about != null
                      && !archiver
                          .followed()
                          .map(Archiver.Target::timeline)
                          .equals(Optional.of(about))) {
                    return;
                  }
                  archiver.onOutcome(action, failure);
                  if (failure == null) {
                    next.accept(result);
                  }
                },
                archiver.lane);
  }
}
