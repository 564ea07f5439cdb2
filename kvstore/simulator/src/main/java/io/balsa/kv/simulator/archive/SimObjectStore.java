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
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A bucket. Calls of processes take time and can fail, and a failed change may take effect seconds later. Calls of oracles
 * succeed at once. A seed can add the quirks of real stores that docs/store/backup-setup.md lists.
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
  private final boolean hasOddListings;
  private final boolean damagesPuts;
  private long downUntil;
  private boolean hasLostObjects;
  private boolean hasLateHeartbeat;

  /** The host that sees an empty directory during the faults, and what it has written there. */
  private String unmountedHost = "";

  private final NavigableMap<String, Bytes> belowMount = new TreeMap<>();
  private final Map<String, Bytes> damaged = new HashMap<>();
  private Predicate<String> isCutOff = host -> false;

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
    this.hasOddListings = run.enables("odd-listings", 40);
    this.damagesPuts = run.enables("damaged-puts", 20);
  }

  /** Deletes a random object, during the faults. */
  void loseObject() {
    if (run.phase() == Phase.FAULTS && !objects.isEmpty()) {
      String name = List.copyOf(objects.keySet()).get(random.nextInt(objects.size()));
      run.world().trace().note("bucket", () -> "loses " + name);
      objects.remove(name);
      hasLostObjects = true;
      run.reach("archived object lost");
    }
  }

  void unmountOn(String host) {
    unmountedHost = host;
  }

  void cutOff(Predicate<String> hosts) {
    isCutOff = hosts;
  }

  /** Returns whether the archive may lack what a cluster has written, through no fault of the cluster. */
  boolean wasDisturbed() {
    return hasLostObjects || !unmountedHost.isEmpty();
  }

  /**
   * Returns whether the upload of a timeline's head record has taken effect long after it timed out, when another cluster may
   * already have taken over the archive.
   */
  boolean hasLateHeartbeat() {
    return hasLateHeartbeat;
  }

  private NavigableMap<String, Bytes> visible() {
    boolean isUnmounted =
        run.phase() == Phase.FAULTS
            && caller().filter(process -> process.host().equals(unmountedHost)).isPresent();
    return isUnmounted ? belowMount : objects;
  }

  private Optional<SimProcess> caller() {
    return World.currentProcess().filter(process -> !run.world().isChecking());
  }

  @Override
  public void put(String name, Bytes content) throws IOException {
    NavigableMap<String, Bytes> target = visible();
    if (!strikes(damagesPuts, 25)) {
      change("put " + name, () -> target.put(name, content));
    } else if (random.nextBoolean()) {
      change("put with framing " + name, () -> putDamaged(target, name, content.slice(1)));
    } else {
      change("cut-off put " + name, () -> hasLostObjects |= target.remove(name) != null);
      throw new Unavailable();
    }
  }

  private void putDamaged(NavigableMap<String, Bytes> target, String name, Bytes content) {
    hasLostObjects = true;
    target.put(name, content);
    damaged.put(name, content);
  }

  /** Returns whether an object is damaged that its writer hasn't read back. Only a replay can find that out. */
  boolean hasUnnoticedDamage() {
    return damaged.entrySet().stream().anyMatch(object -> objects.entrySet().contains(object));
  }

  @Override
  public void delete(String name) throws IOException {
    NavigableMap<String, Bytes> target = visible();
    change("delete " + name, () -> target.remove(name));
  }

  @Override
  public Optional<Bytes> get(String name) throws IOException {
    travel();
    return Optional.ofNullable(visible().get(name));
  }

  @Override
  public Page list(String prefix, String after, String token) throws IOException {
    travel();
    if (hasOddListings && token.isEmpty()) {
      return new Page(
          List.of(), "0"); // An empty page, as after many deletions. No name precedes this token.
    }
    // With hasOddListings, the page also contains the name after which it should start.
    List<String> names =
        visible()
            .tailMap(Collections.max(List.of(prefix, after, token)), hasOddListings)
            .keySet()
            .stream()
            .takeWhile(name -> name.startsWith(prefix))
            .limit(pageNames)
            .toList();
    return new Page(names, names.size() < pageNames ? "" : names.get(pageNames - 1));
  }

  /** Applies a change to the bucket after a delay, even if the request has timed out or its sender has crashed meanwhile. */
  private void change(String request, Runnable effect) throws IOException {
    travel();
    String host = World.currentProcess().orElseThrow().host();
    boolean timesOut = strikes(isLossy, 12);
    long nanos = random.nextLong(timesOut ? (6 * SECOND) >> random.nextInt(6) : MILLI);
    run.after(
        nanos,
        () -> {
          run.world().trace().note("bucket", () -> request + " from " + host);
          hasLateHeartbeat |=
              timesOut && run.phase() == Phase.CHECKS && request.contains(" timelines/");
          effect.run();
        });
    if (timesOut) {
      throw new Unavailable();
    }
    run.sleep(nanos);
  }

  private void travel() throws IOException {
    Optional<SimProcess> caller = caller();
    if (caller.isPresent()) {
      run.world().check(() -> onCall.accept(caller.get()));
      run.sleep(random.nextLong(strikes(isSlow, 15) ? SECOND : 4 * MILLI));
      if (strikes(hasOutages, 80)) {
        downUntil = run.now() + random.nextLong(4 * SECOND);
      }
      if (isCutOff.test(caller.get().host())
          || strikes(run.now() < downUntil, 1)
          || strikes(isLossy, 50)) {
        throw new Unavailable();
      }
    }
  }

  private boolean strikes(boolean isEnabled, int oneIn) {
    return isEnabled && run.phase() == Phase.FAULTS && random.nextInt(oneIn) == 0;
  }
}
