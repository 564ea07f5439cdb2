package io.balsa.raft.testkit.fleet;

import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** An object store that never fails. */
public final class MemoryObjects implements ObjectStore {
  private final NavigableMap<String, Bytes> objects = new TreeMap<>();

  @Override
  public void put(String name, Bytes content) {
    World.currentProcess().ifPresent(SimProcess::checkAlive);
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
