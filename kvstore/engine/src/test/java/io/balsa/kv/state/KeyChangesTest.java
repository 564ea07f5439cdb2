package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.admin.KeyChange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The history of a single key. */
final class KeyChangesTest {
  private static final int WRITES = 1_000;
  private static final int PAGE = 7;

  private final KvFixture kv = new KvFixture();

  /** All changes of the key "a", newest first. */
  private final List<KeyChange> changes = new ArrayList<>();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void pagesContainEveryChangeSinceCompaction() {
    Random random = new Random(11);
    kv.grant(5, 60);
    boolean exists = false;
    long version = 0;
    for (int i = 0; i < WRITES; i++) {
      if (exists && random.nextInt(30) == 0) {
        kv.delete("a");
        version = 0;
        changes.add(KeyChange.newBuilder().setRevision(kv.revision()).setDeleted(true).build());
      } else {
        long lease = random.nextInt(3) == 0 ? 5 : 0;
        String value = "x".repeat(random.nextInt(300));
        kv.put("a", value, lease);
        version++;
        changes.add(
            KeyChange.newBuilder()
                .setRevision(kv.revision())
                .setVersion(version)
                .setLease(lease)
                .setValueSize(value.length())
                .build());
      }
      exists = version > 0;
      kv.put("a\0", "another key");
    }
    Collections.reverse(changes);
    assertThat(pages()).isEqualTo(changes);

    long compacted = WRITES;
    kv.compactCompletely(compacted);
    int older = (int) changes.stream().filter(one -> one.getRevision() > compacted).count();
    boolean isReadable = !changes.get(older).getDeleted();
    assertThat(pages()).isEqualTo(changes.subList(0, older + (isReadable ? 1 : 0)));
  }

  private List<KeyChange> pages() {
    List<KeyChange> all = new ArrayList<>();
    try (ReadView view = kv.machine.view()) {
      List<KeyChange> page = view.changes(KvFixture.bytes("a"), 0, PAGE);
      while (!page.isEmpty()) {
        all.addAll(page);
        page = view.changes(KvFixture.bytes("a"), page.get(page.size() - 1).getRevision(), PAGE);
      }
    }
    return all;
  }

  @Test
  void unknownKeyHasNoChanges() {
    kv.put("a", "1");
    try (ReadView view = kv.machine.view()) {
      assertThat(view.changes(KvFixture.bytes("b"), 0, PAGE)).isEmpty();
      assertThat(view.changes(KvFixture.bytes("a"), 1, PAGE)).isEmpty();
    }
  }
}
