package io.balsa.examples.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.RecordedWatchResponse;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.chaos.watch.WatchSession;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Detects a violation of each rule, without false positives. */
final class WatchCheckerTest {
  private static final Version A2 = HistoryBuilder.version("v2", 2, 2, 1);
  private static final KvEvent PUT_A = HistoryBuilder.put("a", "v2", 2, 2, 1, Optional.empty());
  private static final KvEvent PUT_B = HistoryBuilder.put("b", "v3", 3, 3, 1, Optional.empty());
  private static final KvEvent PUT_C = HistoryBuilder.put("c", "v3'", 3, 3, 1, Optional.empty());
  private static final KvEvent SECOND_PUT_A =
      HistoryBuilder.put("a", "v4", 2, 4, 2, Optional.of(A2));
  private static final WatchRange ALL = new WatchRange("a", "\0", true, true, true, true);

  private final HistoryBuilder story = new HistoryBuilder();

  private Verdict check(WatchRange range, long start, RecordedWatchResponse... responses) {
    story.happened(2, PUT_A);
    story.happened(3, PUT_B, PUT_C);
    story.happened(4, SECOND_PUT_A);
    WatchSession session = new WatchSession("n1", range, start);
    List.of(responses).forEach(session::add);
    return WatchChecker.check(List.of(session), story.eventHistory(), Set.of(2L, 3L));
  }

  private static RecordedWatchResponse events(KvEvent... events) {
    long revision = events[events.length - 1].revision();
    return new RecordedWatchResponse(0, revision, false, false, 0, List.of(events));
  }

  private static RecordedWatchResponse bookmark(long revision) {
    return new RecordedWatchResponse(0, revision, false, false, 0, List.of());
  }

  private static void assertBroken(Verdict verdict, String rule) {
    assertThat(verdict.violations()).anyMatch(violation -> violation.startsWith(rule + ":"));
  }

  @Test
  void acceptsCorrectWatch() {
    Verdict verdict =
        check(ALL, 1, events(PUT_A), bookmark(2), events(PUT_B, PUT_C, SECOND_PUT_A), bookmark(4));
    assertThat(verdict.violations()).isEmpty();
    assertThat(verdict.checked()).isEqualTo(4);
  }

  @Test
  void detectsEventOutsideFilter() {
    WatchRange deletesOfA = new WatchRange("a", "", false, true, true, true);
    assertBroken(check(deletesOfA, 1, events(PUT_A)), "filter");
  }

  @Test
  void detectsDecreasingRevision() {
    assertBroken(check(ALL, 3, events(SECOND_PUT_A), events(PUT_B, PUT_C)), "ordered");
  }

  @Test
  void detectsDuplicateEvent() {
    assertBroken(check(ALL, 1, events(PUT_A), events(PUT_A)), "unique");
  }

  @Test
  void detectsSplitRevision() {
    assertBroken(check(ALL, 3, events(PUT_B), events(PUT_C)), "atomic");
  }

  @Test
  void detectsEventAfterBookmark() {
    assertBroken(check(ALL, 1, events(PUT_A), bookmark(3), events(PUT_B, PUT_C)), "bookmarkable");
  }

  @Test
  void detectsEventBeforeStartRevision() {
    assertBroken(check(ALL, 3, events(PUT_A)), "resumable");
  }

  @Test
  void acceptsCancellationOnlyAfterCompaction() {
    RecordedWatchResponse compacted = new RecordedWatchResponse(0, 4, false, true, 4, List.of());
    assertThat(check(ALL, 2, compacted).violations()).isEmpty();
    assertBroken(check(ALL, 4, compacted), "resumable");
  }

  @Test
  void detectsMissingEvent() {
    assertBroken(check(ALL, 1, events(PUT_A), events(SECOND_PUT_A)), "reliable");
  }

  @Test
  void detectsMissingPreviousValue() {
    KvEvent without = HistoryBuilder.put("a", "v4", 2, 4, 2, Optional.empty());
    assertBroken(check(ALL, 4, events(without)), "prev_kv");
  }

  @Test
  void acceptsMissingPreviousValueOnlyAtCompactedRevision() {
    KvEvent a3 = HistoryBuilder.put("a", "v3", 2, 3, 2, Optional.of(A2));
    story.happened(2, PUT_A);
    story.happened(3, a3);
    WatchSession session = new WatchSession("n1", ALL, 3);
    session.add(events(HistoryBuilder.put("a", "v3", 2, 3, 2, Optional.empty())));
    List<WatchSession> sessions = List.of(session);
    assertThat(WatchChecker.check(sessions, story.eventHistory(), Set.of(3L)).violations())
        .isEmpty();
    assertBroken(WatchChecker.check(sessions, story.eventHistory(), Set.of(2L, 4L)), "prev_kv");
    WatchSession wrong = new WatchSession("n1", ALL, 3);
    wrong.add(
        events(
            HistoryBuilder.put(
                "a", "v3", 2, 3, 2, Optional.of(HistoryBuilder.version("v1", 1, 1, 1)))));
    assertBroken(WatchChecker.check(List.of(wrong), story.eventHistory(), Set.of(3L)), "prev_kv");
  }

  @Test
  void detectsWrongCreation() {
    KvEvent asCreated = HistoryBuilder.put("a", "v4", 4, 4, 1, Optional.of(A2));
    assertBroken(check(ALL, 4, events(asCreated)), "is_create");
  }
}
