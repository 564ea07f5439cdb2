package io.balsa.examples.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.Version;
import io.balsa.examples.chaos.watch.RecordedWatchResponse;
import io.balsa.examples.chaos.watch.WatchRange;
import io.balsa.examples.chaos.watch.WatchSession;
import io.balsa.examples.chaos.workload.ReflectorStep.ListObjects;
import io.balsa.examples.chaos.workload.ReflectorStep.Listed;
import io.balsa.examples.chaos.workload.ReflectorStep.Watch;
import io.balsa.examples.chaos.workload.ReflectorStep.Watched;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Detects violations of what Kubernetes promises to its controllers. */
final class KubernetesCheckerTest {
  private static final String PREFIX = "/registry/pods/";
  private static final String POD = PREFIX + "a";

  private static final KvEvent CREATED = HistoryBuilder.put(POD, "x@0", 2, 2, 1, Optional.empty());
  private static final KvEvent UPDATED = update("y@2", 3, 2, CREATED);
  private static final KvEvent UPDATED_AGAIN = update("z@3", 4, 3, UPDATED);

  private final HistoryBuilder story = new HistoryBuilder();

  private static KvEvent update(String value, long revision, long version, KvEvent previous) {
    return HistoryBuilder.put(POD, value, 2, revision, version, previous.put());
  }

  private List<String> violations() {
    return KubernetesChecker.check(story.operations(), story.eventHistory(), Set.of()).violations();
  }

  private void happened(KvEvent... events) {
    for (KvEvent event : events) {
      story.happened(event.revision(), event);
    }
  }

  private void listed(long revisionMin, long revision, Version... objects) {
    Map<String, Version> found = objects.length == 0 ? Map.of() : Map.of(POD, objects[0]);
    story.end(story.begin(new ListObjects(PREFIX, revisionMin)), new Listed(revision, found));
  }

  private void watched(long startRevision, KvEvent... events) {
    WatchRange range = new WatchRange(PREFIX, "/registry/pods0", true, true, true, true);
    WatchSession session = new WatchSession("n1", range, startRevision);
    for (KvEvent event : events) {
      session.add(new RecordedWatchResponse(0, event.revision(), false, false, 0, List.of(event)));
    }
    story.end(story.begin(new Watch(PREFIX, startRevision)), new Watched(session));
  }

  @Test
  void acceptsListAndTheWatchThatContinuesIt() {
    happened(CREATED, UPDATED, UPDATED_AGAIN);
    listed(0, 2, CREATED.put().orElseThrow());
    watched(3, UPDATED, UPDATED_AGAIN);

    assertThat(violations()).isEmpty();
  }

  @Test
  void ignoresKeysOutsideTheRegistry() {
    happened(CREATED, HistoryBuilder.put("z1", "ballast", 3, 3, 1, Optional.empty()));

    assertThat(violations()).isEmpty();
  }

  @Test
  void detectsUpdateOfOutdatedObject() {
    happened(CREATED, UPDATED, update("z@2", 4, 3, UPDATED));

    assertThat(violations())
        .singleElement()
        .asString()
        .contains("stale update", "based on revision 2, but replaced revision 3");
  }

  @Test
  void detectsListThatMixesRevisions() {
    happened(CREATED, UPDATED);
    listed(0, 2, UPDATED.put().orElseThrow());

    assertThat(violations()).singleElement().asString().startsWith("list: ").contains("expected");
  }

  @Test
  void detectsListOlderThanTheCacheOfItsReflector() {
    happened(CREATED, UPDATED);
    listed(3, 2, CREATED.put().orElseThrow());

    assertThat(violations()).singleElement().asString().contains("older than revision 3");
  }

  @Test
  void detectsMissedEvent() {
    happened(CREATED, UPDATED, UPDATED_AGAIN);
    watched(3, UPDATED_AGAIN);

    assertThat(violations()).singleElement().asString().contains("is missing");
  }

  @Test
  void detectsRepeatedEvent() {
    happened(CREATED, UPDATED);
    watched(2, CREATED, UPDATED, UPDATED);

    assertThat(violations()).singleElement().asString().startsWith("unique: ");
  }
}
