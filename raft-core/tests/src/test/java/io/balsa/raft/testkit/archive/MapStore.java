package io.balsa.raft.testkit.archive;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** An object store in memory, whose calls a test can intercept. */
public final class MapStore implements ObjectStore {
  private static final int PAGE_NAMES = 5;

  final NavigableMap<String, Bytes> objects;
  Consumer<String> beforePut = name -> {};
  Consumer<String> beforeGet = name -> {};
  boolean isDown;
  boolean refusesDeletes;

  int listings;
  boolean damagesPuts;
  boolean repeatsStart;
  boolean ignoresTokens;

  public MapStore() {
    objects = new TreeMap<>();
  }

  /** Creates another client of the same objects, with faults of its own. */
  MapStore(MapStore other) {
    objects = other.objects;
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    beforePut.accept(name);
    onCall();
    objects.put(name, damagesPuts ? content.slice(1) : content);
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    beforeGet.accept(name);
    onCall();
    return Optional.ofNullable(objects.get(name));
  }

  @Override
  public Page list(String prefix, String after, String token) throws IOException {
    onCall();
    listings += token.isEmpty() ? 1 : 0;
    List<String> page = new ArrayList<>();
    String start = Collections.max(List.of(prefix, after, ignoresTokens ? "" : token));
    String name = repeatsStart ? objects.ceilingKey(start) : objects.higherKey(start);
    while (name != null && name.startsWith(prefix) && page.size() < PAGE_NAMES) {
      page.add(name);
      name = objects.higherKey(name);
    }
    return new Page(page, page.size() < PAGE_NAMES ? "" : page.get(PAGE_NAMES - 1));
  }

  @Override
  public void delete(String name) throws IOException {
    onCall();
    if (refusesDeletes) {
      throw new IOException("refused by the test");
    }
    objects.remove(name);
  }

  private void onCall() throws IOException {
    if (isDown) {
      throw new IOException("stopped by the test");
    }
  }
}
