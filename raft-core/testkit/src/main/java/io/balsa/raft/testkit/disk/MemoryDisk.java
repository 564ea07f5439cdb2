package io.balsa.raft.testkit.disk;

import io.balsa.raft.file.disk.Disk;
import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * An in-memory file system with a simulated page cache. {@link #losePower} returns a possible state after a power
 * failure: any part of the unflushed data may have survived, regardless of the order of writes, and sectors may be
 * torn. Thread-safe.
 */
public final class MemoryDisk implements Disk {
  /*
   * File names are directory entries. Changes to a directory's entries are pending until the directory is flushed. A
   * power failure may lose any combination of pending changes. A rename is a single change that removes the old name
   * and adds the new one, as POSIX requires. If a power failure loses a directory's own entry, the directory's content
   * is also lost. Renames of directories become durable in their order.
   */
  private record Step(Map<Path, Optional<Inode>> names) {}

  private record Move(Path from, Path to) {}

  private final List<Move> pendingMoves = new ArrayList<>();
  private final Map<Path, Inode> names = new TreeMap<>();
  private final Map<Path, Inode> durableNames = new TreeMap<>();
  private final List<Step> pending = new ArrayList<>();
  private final Set<Path> directories = new TreeSet<>();
  private final Set<Path> durableDirectories = new TreeSet<>();
  private final Set<Path> locked = new HashSet<>();
  private Runnable beforeChange = () -> {};
  private BooleanSupplier forceFails = () -> false;

  /**
   * Sets an action to run before each change, on the thread that makes the change. The action may simulate a power failure or
   * throw an exception.
   */
  public void beforeEachChange(Runnable action) {
    beforeChange = action;
  }

  /**
   * Makes flushes of files fail while the condition is true. As on ext4 and XFS, the data stays in the cache and is marked as
   * clean, but never becomes durable.
   */
  public void failForces(BooleanSupplier decision) {
    forceFails = decision;
  }

  boolean forceFails() {
    return forceFails.getAsBoolean();
  }

  private void change() {
    beforeChange.run();
  }

  // ---- Power

  /** Returns a possible state after a power failure at this moment. This disk remains unchanged. */
  public synchronized MemoryDisk losePower(SplittableRandom random) {
    MemoryDisk after = new MemoryDisk();
    Map<Path, Inode> surviving = new TreeMap<>(durableNames);
    boolean all = random.nextInt(4) == 0;
    boolean none = random.nextInt(4) == 0;
    for (Step step : pending) {
      if (all || (!none && random.nextBoolean())) {
        step.names().forEach((path, inode) -> put(surviving, path, inode));
      }
    }
    Map<Inode, Inode> copies = new HashMap<>();
    surviving.forEach((path, inode) -> {
      Inode copy = copies.computeIfAbsent(inode, old -> old.losePower(random));
      after.names.put(path, copy);
      after.durableNames.put(path, copy);
    });
    Set<Path> allDirectories = new TreeSet<>(directories);
    allDirectories.addAll(durableDirectories);
    for (Path directory : allDirectories) {
      boolean exists = directories.contains(directory);
      boolean isDurable = exists == durableDirectories.contains(directory);
      boolean survives = isDurable || all || (!none && random.nextBoolean());
      if (survives == exists) { // the creation is durable, or the deletion isn't
        after.directories.add(directory);
        after.durableDirectories.add(directory);
      }
    }
    for (int i = pendingMoves.size() - 1; i >= 0 && !all && (none || random.nextBoolean()); i--) {
      after.moveTree(pendingMoves.get(i).to(), pendingMoves.get(i).from());
    }
    after.dropOrphans();
    return after;
  }

  /**
   * Returns the state after the process was killed while the machine kept running. The cache and all pending changes remain.
   * Locks are released.
   */
  public synchronized MemoryDisk killProcess() {
    MemoryDisk after = new MemoryDisk();
    Map<Inode, Inode> copies = new HashMap<>();
    names.forEach((path, inode) -> after.names.put(path, copy(copies, inode)));
    durableNames.forEach((path, inode) -> after.durableNames.put(path, copy(copies, inode)));
    for (Step step : pending) {
      Map<Path, Optional<Inode>> copied = new TreeMap<>();
      step.names().forEach((p, inode) -> copied.put(p, inode.map(i -> copy(copies, i))));
      after.pending.add(new Step(copied));
    }
    after.pendingMoves.addAll(pendingMoves);
    after.directories.addAll(directories);
    after.durableDirectories.addAll(durableDirectories);
    return after;
  }

  /** Like {@link #killProcess}, but changes this disk. */
  public synchronized void releaseLocks() {
    locked.clear();
  }

  private static Inode copy(Map<Inode, Inode> copies, Inode inode) {
    return copies.computeIfAbsent(inode, Inode::copy);
  }

  private void dropOrphans() {
    directories.removeIf(path -> !isReachable(path));
    durableDirectories.retainAll(directories);
    names.keySet().removeIf(path -> !directories.contains(parent(path)));
    durableNames.keySet().retainAll(names.keySet());
  }

  private boolean isReachable(Path directory) {
    Path above = directory.getParent();
    return above == null || above.getParent() == null || directories.contains(above);
  }

  private static void put(Map<Path, Inode> names, Path path, Optional<Inode> inode) {
    if (inode.isPresent()) {
      names.put(path, inode.get());
    } else {
      names.remove(path);
    }
  }

  // ---- Access for tests that inspect or corrupt files

  public synchronized List<Path> files() {
    return new ArrayList<>(names.keySet());
  }

  public synchronized byte[] content(Path file) throws IOException {
    return inode(file).content();
  }

  /** Replaces the file's cached and durable content. */
  public synchronized void replace(Path file, byte[] content) {
    Inode inode = new Inode(content);
    names.put(file, inode);
    durableNames.put(file, inode);
  }

  /** Removes the file from the cached and the durable state. */
  public synchronized void remove(Path file) {
    names.remove(file);
    durableNames.remove(file);
  }

  /** Flips a random bit of an existing file, before its trailing zeros. Returns whether there is such a bit. */
  public synchronized boolean flipBit(Path file, SplittableRandom random) {
    return Objects.requireNonNull(names.get(file)).flipBit(random);
  }

  // ---- Disk

  /** Runs tasks at once, so that the order of all changes is reproducible. */
  @Override
  public Executor background() {
    return Runnable::run;
  }

  @Override
  public synchronized Disk.File open(Path file, Access access) throws IOException {
    Inode inode = names.get(file);
    if (inode == null && (access == Access.READ || access == Access.WRITE)) {
      throw new FileNotFoundException(file.toString());
    }
    if (inode == null) {
      change();
      inode = new Inode(new byte[0]);
      apply(Map.of(file, Optional.of(inode)));
    } else if (access == Access.TRUNCATE) {
      change();
      inode.truncate();
    }
    return new MemoryFile(this, inode, access != Access.READ);
  }

  @Override
  public synchronized boolean exists(Path file) {
    return names.containsKey(file) || directories.contains(file);
  }

  @Override
  public synchronized Optional<Stat> stat(Path file) {
    return Optional.ofNullable(names.get(file)).map(inode -> new Stat(inode, inode.size()));
  }

  @Override
  public synchronized List<String> list(Path directory) throws IOException {
    if (!directories.contains(directory)) {
      throw new FileNotFoundException(directory.toString());
    }
    return Stream.concat(names.keySet().stream(), directories.stream())
        .filter(path -> parent(path).equals(directory))
        .map(path -> path.getFileName().toString())
        .sorted()
        .toList();
  }

  /** Creates the directories and makes them durable before it returns, as {@link Disk} requires. */
  @Override
  public synchronized void createDirectories(Path directory) {
    if (directory.getParent() == null) {
      return;
    }
    createDirectories(directory.getParent());
    forceMovesIn(directory.getParent());
    if (!directories.contains(directory)) {
      change();
      directories.add(directory);
    }
    if (!durableDirectories.contains(directory)) {
      change();
      durableDirectories.add(directory);
    }
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    if (directories.contains(from)) {
      if (exists(to) && !list(to).isEmpty()) {
        throw new IOException(to + ": Directory not empty");
      }
      change();
      moveTree(from, to);
      pendingMoves.add(new Move(from, to));
      return;
    }
    Inode inode = inode(from);
    change();
    apply(Map.of(from, Optional.empty(), to, Optional.of(inode)));
  }

  /** Moves a directory in the cached and the durable state. Pending changes within it remain pending. */
  private void moveTree(Path from, Path to) {
    moveKeys(names, from, to);
    moveKeys(durableNames, from, to);
    pending.forEach(step -> moveKeys(step.names(), from, to));
    for (Set<Path> paths : List.of(directories, durableDirectories)) {
      move(paths, from, to, (old, renamed) -> paths.add(renamed));
    }
  }

  private static <V> void moveKeys(Map<Path, V> map, Path from, Path to) {
    move(map.keySet(), from, to, (old, renamed) -> map.put(renamed, map.get(old)));
  }

  private static void move(Set<Path> paths, Path from, Path to, BiConsumer<Path, Path> copy) {
    paths.removeIf(path -> path.startsWith(to));
    for (Path path : List.copyOf(paths)) {
      if (path.startsWith(from)) {
        copy.accept(path, to.resolve(from.relativize(path)));
        paths.remove(path);
      }
    }
  }

  private void forceMovesIn(Path directory) {
    if (pendingMoves.stream()
        .anyMatch(m -> parent(m.from()).equals(directory) || parent(m.to()).equals(directory))) {
      pendingMoves.clear();
    }
  }

  @Override
  public synchronized void delete(Path file) throws IOException {
    inode(file);
    change();
    apply(Map.of(file, Optional.empty()));
  }

  /** Deletes the files one by one, so that a crash can occur between any two deletions. */
  @Override
  public synchronized void deleteAll(Path root) {
    for (Path file : files()) {
      if (file.startsWith(root)) {
        change();
        apply(Map.of(file, Optional.empty()));
      }
    }
    if (directories.stream().anyMatch(directory -> directory.startsWith(root))) {
      change();
      directories.removeIf(directory -> directory.startsWith(root));
    }
  }

  private void apply(Map<Path, Optional<Inode>> step) {
    step.forEach((path, inode) -> put(names, path, inode));
    pending.add(new Step(new TreeMap<>(step)));
  }

  @Override
  public synchronized void force(Path directory) {
    change();
    forceMovesIn(directory);
    for (Step step : takePendingFor(directory)) {
      step.names().forEach((path, inode) -> put(durableNames, path, inode));
    }
    for (Path deleted : List.copyOf(durableDirectories)) {
      if (parent(deleted).equals(directory) && !directories.contains(deleted)) {
        durableDirectories.removeIf(path -> path.startsWith(deleted));
        durableNames.keySet().removeIf(path -> path.startsWith(deleted));
      }
    }
  }

  /**
   * Removes and returns the pending changes that a flush of the directory makes durable, in their order. A rename from or to another
   * directory includes the earlier changes of its name there, which can't reach the disk after it.
   */
  private Deque<Step> takePendingFor(Path directory) {
    Deque<Step> steps = new ArrayDeque<>();
    Set<Path> changedLater = new HashSet<>();
    for (int i = pending.size() - 1; i >= 0; i--) {
      Set<Path> paths = pending.get(i).names().keySet();
      if (paths.stream().anyMatch(p -> parent(p).equals(directory) || changedLater.contains(p))) {
        changedLater.addAll(paths);
        steps.addFirst(pending.remove(i));
      }
    }
    return steps;
  }

  @Override
  public synchronized Optional<Closeable> lock(Path file) throws IOException {
    open(file, Access.CREATE).close();
    if (!locked.add(file)) {
      return Optional.empty();
    }
    return Optional.of(() -> {
      synchronized (this) {
        locked.remove(file);
      }
    });
  }

  /** Runs the action that {@link #beforeEachChange} has set, and then the given action, which changes a file. */
  synchronized void changing(Runnable action) {
    change();
    action.run();
  }

  private Inode inode(Path file) throws IOException {
    Inode inode = names.get(file);
    if (inode == null) {
      throw new FileNotFoundException(file.toString());
    }
    return inode;
  }

  private static Path parent(Path path) {
    Path parent = path.getParent();
    if (parent == null) {
      throw new IllegalArgumentException(path + " isn't absolute");
    }
    return parent;
  }
}
