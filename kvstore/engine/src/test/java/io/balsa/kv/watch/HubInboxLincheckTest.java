package io.balsa.kv.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.balsa.kv.proto.Event;
import io.balsa.kv.state.mvcc.RevisionEvents;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Validate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lincheck interleaves the apply thread, the threads of clients, and the hub's lane. */
@Tag("long")
public final class HubInboxLincheckTest {
  private static final List<Event> EVENTS = List.of(Event.getDefaultInstance());
  private static final long REVISION_BYTES = RevisionEvents.sizeOf(EVENTS);

  private final AtomicInteger wakeUps = new AtomicInteger();
  private final AtomicInteger openRequests = new AtomicInteger();
  private final HubInbox inbox = new HubInbox(REVISION_BYTES, wakeUps::incrementAndGet);
  private volatile long published;

  // Confined to the hub's lane.
  private boolean isWatching;
  private boolean isClosed;
  private long knownRevision;

  @Test
  void hubMissesNoRequestAndNoRevision() {
    new ModelCheckingOptions()
        .threads(3)
        .actorsBefore(2)
        .actorsPerThread(2)
        .actorsAfter(0)
        .iterations(20)
        .invocationsPerIteration(200)
        .check(getClass());
  }

  @Operation(nonParallelGroup = "apply")
  public void apply() {
    long revision = published + 1;
    published = revision;
    inbox.applied(List.of(new RevisionEvents(revision, EVENTS)), revision);
  }

  @Operation
  public void watch() {
    if (inbox.request(this::onWatch)) {
      openRequests.incrementAndGet();
    }
  }

  private void onWatch() {
    openRequests.decrementAndGet();
    if (!isWatching) {
      isWatching = true;
      inbox.setLiveEnabled(true);
      knownRevision = published;
    }
  }

  @Operation(nonParallelGroup = "hub")
  public void take() {
    if (!isClosed && wakeUps.get() > 0) {
      wakeUps.decrementAndGet();
      HubInbox.Work work = inbox.take();
      knownRevision = Math.max(knownRevision, work.appliedRevision());
      work.requests().forEach(Runnable::run);
    }
  }

  @Operation(nonParallelGroup = "hub", runOnce = true)
  public void close() {
    isClosed = true;
    openRequests.addAndGet(-inbox.close().size());
  }

  @Validate
  public void nothingIsLeftAfterOneWakeUp() {
    assertTrue(wakeUps.get() <= 1, "at most one wake-up is pending");
    take();
    assertEquals(0, openRequests.get(), "open requests");
    assertTrue(isClosed || !isWatching || knownRevision == published, "the hub knows the revision");
  }
}
