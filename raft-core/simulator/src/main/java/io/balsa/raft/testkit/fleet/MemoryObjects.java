package io.balsa.raft.testkit.fleet;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** An object store that fails only on request. */
public final class MemoryObjects implements ObjectStore {
  private final NavigableMap<String, Bytes> objects = new TreeMap<>();

  /** The names of the segments and parts of snapshots, the latest upload last. */
  private final List<String> data = new ArrayList<>();

  boolean refusesUploads;

  /** Flips a bit in one of the last segments or parts of snapshots. */
  void damageRecentData(RandomGenerator random) {
    data.retainAll(objects.keySet());
    if (!data.isEmpty()) {
      objects.computeIfPresent(
          data.reversed().get(random.nextInt(Math.min(4, data.size()))),
          (_, content) -> {
            byte[] bytes = content.toByteArray();
            bytes[random.nextInt(bytes.length)] ^= 1;
            return Bytes.wrap(bytes);
          });
    }
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    World.currentProcess().ifPresent(SimProcess::checkAlive);
    if (refusesUploads) {
      throw new IOException("the object store is unavailable");
    } else if (name.startsWith("log/") || name.startsWith("parts/")) {
      data.add(name);
    }
    objects.put(name, content);
  }

  @Override
  public Optional<Bytes> get(String name) {
    return Optional.ofNullable(objects.get(name));
  }

  @Override
  public Page list(String prefix, String after, String token) {
    return new Page(
        objects.tailMap(after, false).keySet().stream()
            .filter(name -> name.startsWith(prefix))
            .toList(),
        "");
  }

  @Override
  public void delete(String name) {
    objects.remove(name);
  }
}
