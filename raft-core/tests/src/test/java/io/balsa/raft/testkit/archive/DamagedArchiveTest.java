package io.balsa.raft.testkit.archive;

import static io.balsa.raft.testkit.archive.ArchivedGroup.CONFIG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiveException;
import io.balsa.raft.archive.LogPoint;
import io.balsa.raft.archive.Timeline;
import io.balsa.raft.archive.TimelineReader;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.runtime.ManualRuntime;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Tag("slow")
final class DamagedArchiveTest {
  private static final Timeline TIMELINE = Timeline.first("t1");

  private final ManualRuntime runtime = new ManualRuntime(1);
  private final Random random = new Random(1);
  private final MapStore store = new MapStore();

  /** The archive has only one snapshot, so restoring the latest moment reads every object, and meets any damage. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyDamageNamesItsObjectAndTheLatestRestorableMoment(boolean isEncrypted)
      throws IOException {
    Optional<Bytes> key = Optional.of(Bytes.utf8("k".repeat(32))).filter(bytes -> isEncrypted);
    Archive archive = new Archive(store, key);
    ArchivedGroup group = fill(archive, 22);
    MapStore foreign = new MapStore();
    fill(new Archive(foreign, key), 24);
    foreign.objects.remove("timelines/t1");
    List<Bytes> others = new ArrayList<>(store.objects.values());
    others.addAll(foreign.objects.values());
    TimelineReader reader =
        (isEncrypted ? archive : archive.withReadAhead(new ManualRuntime(1))).readLatest();
    Map<String, Long> restorable = new HashMap<>(Map.of("timelines/t1", group.states.lastKey()));
    for (long index = 1; index < group.states.lastKey(); index++) {
      reader.segments(index).forEach(each -> restorable.put(each.name(), each.firstIndex() - 1));
    }

    store.objects.keySet().removeIf(name -> name.startsWith("origins/")); // No restore needs it.
    int cases = 0;
    for (String name : List.copyOf(store.objects.tailMap("log/").keySet())) {
      Bytes original = store.objects.remove(name);
      Optional<Long> expected = Optional.ofNullable(restorable.get(name));
      ArchiveException missing = assertFails(group, reader, name, expected);
      if (expected.isPresent()) {
        LogPoint advice = missing.restorable().orElseThrow();
        assertThat(missing).hasMessageEndingWith(advice.toString());
        assertThat(group.restore(reader, advice)).isEqualTo(advice);
      }
      for (Bytes damaged : damage(original, others)) {
        store.objects.put(name, damaged);
        assertFails(group, reader, name, expected);
        cases++;
      }
      store.objects.put(name, original);
    }
    assertThat(cases).isGreaterThan(1000);
  }

  @Test
  void segmentOfAnotherLogWithTheSameTimelineIsRefused() throws IOException {
    Archive archive = new Archive(store, Optional.empty());
    ArchivedGroup group = fill(archive, 12);
    MapStore foreign = new MapStore();
    fill(new Archive(foreign, Optional.empty()), 24);
    store.objects.putAll(foreign.objects.subMap("log/", "log0"));
    assertThatThrownBy(() -> group.restore(archive.readLatest(), LogPoint.LATEST))
        .hasMessageContaining("written by two clusters");
  }

  @Test
  void olderSnapshotReplacesDamagedOne() throws IOException {
    Archive archive = new Archive(store, Optional.empty());
    ArchivedGroup group = fill(archive, 50);
    TimelineReader reader = archive.readLatest();
    String part = store.objects.lowerKey("parts0");
    store.objects.put(part, Bytes.EMPTY);

    assertThat(group.restore(reader, LogPoint.LATEST).index()).isEqualTo(group.states.lastKey());
    assertThatThrownBy(
            () -> reader.restoreSnapshot(new ArchivedGroup.Hash(), reader.snapshots().get(1)))
        .hasMessageContaining(part);
  }

  private ArchivedGroup fill(Archive archive, int commands) {
    ArchivedGroup group = new ArchivedGroup(runtime, 1, archive, TIMELINE, CONFIG);
    group.write(commands);
    group.flush();
    return group;
  }

  private List<Bytes> damage(Bytes original, List<Bytes> others) {
    List<Bytes> variants = new ArrayList<>(others);
    variants.remove(original);
    for (int i = 0; i < 40; i++) {
      byte[] flipped = original.toByteArray();
      flipped[random.nextInt(flipped.length)] ^= (byte) (1 << random.nextInt(8));
      variants.add(Bytes.wrap(flipped));
      variants.add(original.slice(0, random.nextInt(original.size())));
    }
    return variants;
  }

  private static ArchiveException assertFails(
      ArchivedGroup group, TimelineReader reader, String name, Optional<Long> restorable)
      throws IOException {
    try {
      throw new AssertionError(
          name + " was overlooked at " + group.restore(reader, LogPoint.LATEST));
    } catch (ArchiveException e) {
      assertThat(name).startsWith(e.object().replace("*", ""));
      assertThat(e.getMessage()).contains(e.object());
      assertThat(e.restorable().map(LogPoint::index)).as(name).isEqualTo(restorable);
      return e;
    }
  }
}
