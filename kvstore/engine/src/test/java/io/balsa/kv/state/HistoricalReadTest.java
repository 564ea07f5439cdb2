package io.balsa.kv.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.state.mvcc.MvccReader;
import io.balsa.kv.state.range.RangeQuery;
import io.balsa.kv.state.rows.VersionCache;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.kv.state.store.StoreSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Historical reads of keys with many versions. */
final class HistoricalReadTest {
  private static final int WRITES = 2_000;

  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void readOfFrequentlyChangedKeyReadsFewRows() {
    kv.put("b", "first");
    for (int i = 0; i < WRITES; i++) {
      kv.put("a", "v" + i);
    }
    kv.put("c", "last");
    for (long revision : new long[] {2, 3, WRITES / 2, WRITES, WRITES + 2}) {
      try (StoreSnapshot snapshot = kv.store.snapshot()) {
        CountingReader rows = new CountingReader(snapshot);
        RangeResponse one = read(rows, revision, "");
        assertThat(one.getCount()).isEqualTo(revision >= 3 ? 1 : 0);
        RangeResponse all = read(rows, revision, "z");
        assertThat(all.getCount()).isEqualTo(revision >= 3 ? 2 : 1);
        if (revision >= 3) {
          String value = "v" + (revision - 3);
          assertThat(one.getKvs(0).getValue().toStringUtf8()).isEqualTo(value);
          assertThat(all.getKvs(0)).isEqualTo(one.getKvs(0));
        }
        assertThat(rows.steps).isLessThan(60);
      }
    }
  }

  @Test
  void everyRevisionIsReadable() {
    Random random = new Random(7);
    List<TreeMap<String, String>> states = new ArrayList<>(List.of(new TreeMap<>()));
    while (states.size() < WRITES) {
      TreeMap<String, String> state = new TreeMap<>(states.get(states.size() - 1));
      String key = List.of("a", "a\0", "b").get(random.nextInt(3));
      if (random.nextInt(100) > 0) {
        kv.put(key, "at" + states.size());
        state.put(key, "at" + states.size());
      } else if (state.remove(key) != null) {
        kv.delete(key);
      } else {
        continue;
      }
      states.add(state);
    }
    compareFrom(1, states);
    kv.compactCompletely(WRITES / 3);
    compareFrom(WRITES / 3, states);
  }

  private void compareFrom(int first, List<TreeMap<String, String>> states) {
    try (StoreSnapshot snapshot = kv.store.snapshot()) {
      for (int revision = first; revision <= states.size(); revision++) {
        TreeMap<String, String> state = states.get(revision - 1);
        TreeMap<String, String> read = new TreeMap<>();
        for (KeyValue found : read(snapshot, revision, "z").getKvsList()) {
          read.put(found.getKey().toStringUtf8(), found.getValue().toStringUtf8());
        }
        assertThat(read).as("at %d", revision).isEqualTo(state);
        String alone = kv.get("a", revision).getValue().toStringUtf8();
        assertThat(alone).as("at %d", revision).isEqualTo(state.getOrDefault("a", ""));
      }
    }
  }

  private RangeResponse read(OrderedReader rows, long revision, String end) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(KvFixture.bytes("a"))
            .setRangeEnd(KvFixture.bytes(end))
            .setRevision(revision)
            .build();
    return new RangeQuery(request)
        .evaluate(
            new MvccReader(rows, kv.revision(), -1, new VersionCache(0, 0), false),
            (key, rangeEnd, memory) -> 0,
            ResultMemory.UNLIMITED);
  }
}
