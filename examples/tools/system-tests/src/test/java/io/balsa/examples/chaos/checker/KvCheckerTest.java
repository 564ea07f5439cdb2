package io.balsa.examples.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.history.Completion.Type;
import io.balsa.examples.chaos.history.Operation;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.Ops;
import io.balsa.examples.chaos.model.Version;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Detects violations of strict serializability, without false positives. */
final class KvCheckerTest {
  private static final Version FIRST = HistoryBuilder.version("v1", 2, 2, 1);

  private final HistoryBuilder story = new HistoryBuilder();

  @Test
  void acceptsCorrectHistory() {
    story.read("a", 1, Optional.empty());
    story.put("a", "v1", 2);
    story.read("a", 2, Optional.of(FIRST));
    Operation deleted = story.begin(Ops.delete("a"));
    story.end(deleted, HistoryBuilder.deleted(3));
    story.happened(3, HistoryBuilder.delete("a", 3, FIRST));
    story.read("a", 3, Optional.empty());
    assertThat(story.kv().violations()).isEmpty();
    assertThat(story.kv().checked()).isEqualTo(5);
  }

  @Test
  void acceptsReadOfStateAtInvocation() {
    Operation read = story.begin(Ops.get("a"));
    story.put("a", "v1", 2);
    story.end(read, HistoryBuilder.got(1, Optional.empty()));
    assertThat(story.kv().violations()).isEmpty();
  }

  @Test
  void detectsStaleRead() {
    story.put("a", "v1", 2);
    story.read("a", 1, Optional.empty());
    assertThat(story.kv().violations()).singleElement().asString().contains("is stale");
  }

  @Test
  void acceptsStaleSerializableReadButNotWrongValue() {
    story.put("a", "v1", 2);
    story.end(story.begin(Ops.serializableGet("a")), HistoryBuilder.got(1, Optional.empty()));
    assertThat(story.kv().violations()).isEmpty();
    story.end(story.begin(Ops.serializableGet("a")), HistoryBuilder.got(2, Optional.empty()));
    assertThat(story.kv().violations()).singleElement().asString().contains("should have been");
  }

  @Test
  void detectsWrongValue() {
    story.put("a", "v1", 2);
    story.read("a", 2, Optional.of(HistoryBuilder.version("v0", 2, 2, 1)));
    assertThat(story.kv().violations()).singleElement().asString().contains("should have been");
  }

  @Test
  void detectsLostWrite() {
    story.put("a", "v1", 2);
    story.end(story.begin(Ops.put("a", "v2")), HistoryBuilder.done(3));
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("is lost"));
  }

  @Test
  void acceptsUnknownWriteLateOrNever() {
    Operation late = story.begin(Ops.put("a", "v1"));
    Operation never = story.begin(Ops.put("a", "v9"));
    story.end(late, Type.INFO);
    story.end(never, Type.INFO);
    story.put("b", "v2", 2);
    story.happened(3, HistoryBuilder.put("a", "v1", 3, 3, 1, Optional.empty()));
    assertThat(story.kv().violations()).isEmpty();
  }

  @Test
  void detectsRejectedWriteThatHappened() {
    story.end(story.begin(Ops.put("a", "v1")), Type.FAIL);
    story.happened(2, HistoryBuilder.put("a", "v1", 2, 2, 1, Optional.empty()));
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("was rejected"));
  }

  @Test
  void detectsDuplicateWrite() {
    story.put("a", "v1", 2);
    story.happened(3, HistoryBuilder.put("a", "v1", 2, 3, 2, Optional.of(FIRST)));
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("already"));
  }

  @Test
  void detectsEventWithoutRequest() {
    story.happened(2, HistoryBuilder.put("a", "v1", 2, 2, 1, Optional.empty()));
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("has no request"));
  }

  @Test
  void detectsReadOfFutureWrite() {
    story.read("a", 2, Optional.of(FIRST));
    story.put("a", "v1", 2);
    assertThat(story.kv().violations())
        .anyMatch(text -> text.contains("was requested only after the response"));
  }

  @Test
  void detectsMissingRevision() {
    story.put("a", "v1", 2);
    story.put("b", "v2", 4);
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("followed by 4"));
  }

  @Test
  void evaluatesConditionsAtTheirRevision() {
    story.put("a", "v1", 2);
    KvRequest cas =
        KvRequest.txn(
            List.of(Ops.valueIs("a", "v0")), List.of(Ops.put("a", "v2")), List.of(Ops.get("a")));
    story.end(
        story.begin(cas),
        HistoryBuilder.got(2, Optional.of(FIRST)).toBuilder().setSucceeded(false).build());
    assertThat(story.kv().violations()).isEmpty();
    story.end(story.begin(cas), HistoryBuilder.done(3));
    story.happened(3, HistoryBuilder.put("a", "v2", 2, 3, 2, Optional.of(FIRST)));
    assertThat(story.kv().violations())
        .anyMatch(text ->
            text.contains("should have been {header { revision: 2 } responses { response_range"));
  }

  @Test
  void detectsUnknownDeleteThatHappenedTwice() {
    story.put("a", "v1", 2);
    story.end(story.begin(Ops.delete("a")), Type.INFO);
    story.happened(3, HistoryBuilder.delete("a", 3, FIRST));
    assertThat(story.kv().violations()).isEmpty();
    story.put("a", "v2", 4);
    story.happened(5, HistoryBuilder.delete("a", 5, HistoryBuilder.version("v2", 4, 4, 1)));
    assertThat(story.kv().violations()).singleElement().asString().contains("no request explains");
  }

  @Test
  void matchesUnknownDeletesWithRevisions() {
    story.put("a", "v1", 2);
    KvRequest both = KvRequest.txn(List.of(), List.of(Ops.delete("a"), Ops.delete("b")), List.of());
    story.end(story.begin(both), Type.INFO);
    story.end(story.begin(Ops.delete("a")), Type.INFO);
    story.happened(3, HistoryBuilder.delete("a", 3, FIRST));
    story.put("b", "v2", 4);
    story.happened(5, HistoryBuilder.delete("b", 5, HistoryBuilder.version("v2", 4, 4, 1)));
    assertThat(story.kv().violations()).isEmpty();
  }

  @Test
  void detectsChangesWithSameRevision() {
    story.put("a", "v1", 2);
    story.end(story.begin(Ops.put("a", "v2")), HistoryBuilder.done(2));
    assertThat(story.kv().violations()).anyMatch(text -> text.contains("one revision"));
  }
}
