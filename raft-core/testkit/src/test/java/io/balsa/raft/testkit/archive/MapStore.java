package io.balsa.raft.testkit.archive;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** An object store in memory, whose calls a test can intercept. */
public final class MapStore implements ObjectStore {
  private static final int PAGE_NAMES = 5;

  final NavigableMap<String, Bytes> objects = new TreeMap<>();
  Consumer<String> beforePut = name -> {};
  boolean isDown;
  boolean refusesDeletes;

  int calls;

  @Override
  public void put(String name, Bytes content) throws IOException {
    beforePut.accept(name);
    onCall();
    objects.put(name, content);
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    onCall();
    return Optional.ofNullable(objects.get(name));
  }

  @Override
  public List<String> list(String prefix, String after) throws IOException {
    onCall();
    List<String> page = new ArrayList<>();
    String name = objects.higherKey(after.compareTo(prefix) > 0 ? after : prefix);
    while (name != null && name.startsWith(prefix) && page.size() < PAGE_NAMES) {
      page.add(name);
      name = objects.higherKey(name);
    }
    return page;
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
    calls++;
    if (isDown) {
      throw new IOException("stopped by the test");
    }
  }
}
