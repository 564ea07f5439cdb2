package io.balsa.kv.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.proto.admin.KeyEntry;
import io.balsa.kv.proto.admin.ListKeysRequest;
import io.balsa.kv.proto.admin.ListKeysResponse;
import io.balsa.kv.state.KvFixture;
import io.balsa.kv.state.ReadView;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class KeyFoldersTest {
  private final KvFixture kv = new KvFixture();
  private final TreeSet<String> keys = new TreeSet<>();

  @AfterEach
  void close() {
    kv.close();
  }

  private void put(String key) {
    keys.add(key);
    kv.put(key, "value");
  }

  @Test
  void everyPrefixIsListedLikeFolder() {
    Random random = new Random(3);
    for (int i = 0; i < 400; i++) {
      StringBuilder key = new StringBuilder();
      for (int length = 1 + random.nextInt(8); length > 0; length--) {
        key.append("ab/\u00ff".charAt(random.nextInt(4)));
      }
      put(key.toString());
    }
    for (int i = 0; i < 100; i++) {
      put("many/" + (1000 + i));
    }
    for (String prefix : List.of("", "/", "a", "a/", "a/b", "b//", "many/", "\u00ff", "none")) {
      for (int limit : new int[] {1, 3, 1000}) {
        assertThat(pages(prefix, limit)).as(prefix).isEqualTo(expected(prefix));
      }
    }
  }

  /** Returns the expected entries of a folder. A separator at the start of a name belongs to the name. */
  private List<String> expected(String prefix) {
    boolean isFolder = prefix.isEmpty() || prefix.endsWith("/");
    String name = isFolder ? "(/?+[^/]*+/).*" : "([^/]*+/).*";
    TreeSet<String> entries = new TreeSet<>();
    for (String key : keys) {
      if (key.startsWith(prefix)) {
        String rest = key.substring(prefix.length());
        boolean hasFolder = rest.matches(name);
        entries.add(prefix + (hasFolder ? rest.replaceFirst(name, "$1") + " folder" : rest));
      }
    }
    return List.copyOf(entries);
  }

  private List<String> pages(String prefix, int limit) {
    List<String> all = new ArrayList<>();
    ListKeysRequest.Builder request =
        ListKeysRequest.newBuilder().setPrefix(KvFixture.bytes(prefix)).setLimit(limit);
    try (ReadView view = kv.machine.view()) {
      ListKeysResponse.Builder page;
      do {
        page = KeyFolders.list(request.build(), view);
        assertThat(page.getEntriesCount()).isLessThanOrEqualTo(limit);
        page.getEntriesList().stream().map(KeyFoldersTest::show).forEach(all::add);
        request.setStart(page.getNext());
      } while (!page.getNext().isEmpty());
    }
    return all;
  }

  private static String show(KeyEntry entry) {
    return entry.getKey().toString(StandardCharsets.ISO_8859_1)
        + (entry.getFolder() ? " folder" : "");
  }
}
