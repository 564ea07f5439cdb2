package io.balsa.kv.simulator.archive;

import static io.balsa.raft.testkit.world.World.MILLI;
import static io.balsa.raft.testkit.world.World.SECOND;

import io.balsa.kv.simulator.run.Phase;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.testkit.world.SimProcess;
import io.balsa.raft.testkit.world.World;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A bucket. Calls of processes take time and can fail, and a failed change may take effect seconds later. Calls of oracles
 * succeed at once.
 */
final class SimObjectStore implements ObjectStore {
  private final StoreRun run;
  private final SplittableRandom random;
  private final Consumer<SimProcess> onCall;
  private final NavigableMap<String, Bytes> objects = new TreeMap<>();
  private final int pageNames;
  private final boolean isSlow;
  private final boolean isLossy;
  private final boolean hasOutages;
  private long downUntil;

  /** An injected failure. */
  static final class Unavailable extends IOException {
    private static final long serialVersionUID = 1L;
  }

  SimObjectStore(StoreRun run, Consumer<SimProcess> onCall) {
    this.run = run;
    this.random = run.world().random("bucket");
    this.onCall = onCall;
    this.pageNames = random.nextBoolean() ? 3 : 1000;
    this.isSlow = run.enables("slow-archive", 40);
    this.isLossy = run.enables("lossy-archive", 50);
    this.hasOutages = run.enables("archive-outage", 40);
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    change("put " + name, () -> objects.put(name, content));
  }

  @Override
  public void delete(String name) throws IOException {
    change("delete " + name, () -> objects.remove(name));
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    travel();
    return Optional.ofNullable(objects.get(name));
  }

  @Override
  public List<String> list(String prefix, String after) throws IOException {
    travel();
    return objects.tailMap(after.compareTo(prefix) < 0 ? prefix : after).keySet().stream()
        .dropWhile(after::equals)
        .takeWhile(name -> name.startsWith(prefix))
        .limit(pageNames)
        .toList();
  }

  /** A request that is on its way outlives its sender. */
  private void change(String request, Runnable effect) throws IOException {
    travel();
    String host = World.currentProcess().orElseThrow().host();
    boolean timesOut = strikes(isLossy, 12);
    long nanos = random.nextLong(timesOut ? (6 * SECOND) >> random.nextInt(6) : MILLI);
    run.after(
        nanos,
        () -> {
          run.world().trace().note("bucket", () -> request + " from " + host);
          effect.run();
        });
    if (timesOut) {
      throw new Unavailable();
    }
    run.sleep(nanos);
  }

  private void travel() throws IOException {
    Optional<SimProcess> caller = World.currentProcess();
    if (caller.isPresent() && !run.world().isChecking()) {
      run.world().check(() -> onCall.accept(caller.get()));
      run.sleep(random.nextLong(strikes(isSlow, 15) ? SECOND : 4 * MILLI));
      if (strikes(hasOutages, 80)) {
        downUntil = run.now() + random.nextLong(4 * SECOND);
      }
      if (strikes(run.now() < downUntil, 1) || strikes(isLossy, 50)) {
        throw new Unavailable();
      }
    }
  }

  private boolean strikes(boolean isEnabled, int oneIn) {
    return isEnabled && run.phase() == Phase.FAULTS && random.nextInt(oneIn) == 0;
  }
}
