package io.balsa.raft.server.former;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.Internal;
import io.balsa.raft.server.former.FormerData.Reason;
import io.balsa.raft.server.former.FormerFolder.Part;
import io.balsa.raft.server.stored.DirectoryFormat;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The former data in a host's directory. Blocks. Each change can be repeated after a crash. Calls for the same copy must not overlap.
 *
 * <pre>
 *   superseded/NAME/about                       the {@link FormerFolder}
 *   superseded/NAME/log, snapshots and state    the parts
 *   superseded/gID.tmp/                         a copy whose replica may still be in the host's stores
 *   state/superseded-NAME/                      the state of a replica, if state/ is a volume of its own
 * </pre>
 *
 * <p>Release 0.1 leaves copies without a record, and so does {@link DirectoryRepair}, whose folders lie outside of {@code
 * superseded}. {@link #list} finds these too, and {@link #adopt} gives them the form above.
 */
@Internal
@SuppressWarnings("exports") // Only this module uses it.
public record FormerFolders(Disk disk, Path directory) {
  public static final String STATE_PREFIX = "superseded-";

  private static final String ABOUT = "about";
  private static final Pattern UNFINISHED = Pattern.compile("g(\\d{1,18})\\.tmp");

  /** How many copies of {@link Reason#DAMAGED_LOG} a host keeps. */
  private static final int DAMAGED_LOGS_MAX = 2;

  public Path root() {
    return directory.resolve("superseded");
  }

  /** Returns all finished copies, beginning with the oldest. Changes nothing. */
  public List<FormerFolder> list() throws IOException {
    SortedMap<String, FormerFolder> found = new TreeMap<>();
    for (String name : namesIn(root())) {
      if (!name.endsWith(".tmp")) {
        read(name).ifPresent(copy -> found.put(name, copy));
      }
    }
    for (String name : namesIn(states())) {
      if (name.startsWith(STATE_PREFIX)) { // Its folder may have been deleted by hand.
        FormerFolder.ofName(name.substring(STATE_PREFIX.length()))
            .ifPresent(copy -> found.putIfAbsent(copy.name(), copy));
      }
    }
    addRepairs(found);
    Map<Long, String> names =
        found.isEmpty() ? Map.of() : new DirectoryFormat(disk, directory).groupNames();
    return found.values().stream()
        .map(copy -> copy.withNames(names))
        .sorted(Comparator.comparingLong(FormerFolder::millis))
        .toList();
  }

  private Optional<FormerFolder> read(String name) throws IOException {
    Path about = root().resolve(name).resolve(ABOUT);
    if (!disk.isDirectory(root().resolve(name))) {
      return Optional.empty();
    } else if (!disk.exists(about)) {
      return FormerFolder.ofName(name);
    }
    return Optional.of(
        FormerFolder.decode(name, disk.read(about))
            .or(() -> FormerFolder.ofName(name))
            .orElse(new FormerFolder(name, Reason.UNKNOWN, 0, new TreeMap<>(), new TreeMap<>())));
  }

  /** Adds the folders of {@link DirectoryRepair} that belong to no copy yet. They get the time of the latest repair. */
  private void addRepairs(SortedMap<String, FormerFolder> found) throws IOException {
    Set<Path> claimed = new HashSet<>();
    for (FormerFolder copy : found.values()) {
      for (Part part : copy.origins().keySet()) {
        claimed.add(locate(copy, part));
      }
    }
    List<String> paths = new ArrayList<>(namesIn(directory));
    for (Part part : Part.values()) {
      namesIn(directory.resolve(part.directory()))
          .forEach(name -> paths.add(part.directory() + "/" + name));
    }
    record Repair(int number, Reason reason) {}
    SortedMap<Repair, SortedMap<Part, String>> repairs =
        new TreeMap<>(Comparator.comparingInt(Repair::number).thenComparing(Repair::reason));
    for (String path : paths) {
      Matcher origin = FormerFolder.ORIGIN.matcher(path);
      if (origin.matches() && !claimed.contains(directory.resolve(path))) {
        Reason reason =
            origin.group(3).equals("kept") ? Reason.DAMAGED_LOG_UNPROVEN : Reason.DAMAGED_LOG;
        repairs
            .computeIfAbsent(
                new Repair(Integer.parseInt(origin.group(4)), reason), _ -> new TreeMap<>())
            .put(Part.in(origin), path);
      }
    }
    long millis = repairs.isEmpty() ? 0 : new DirectoryRepair(disk, directory).lastRepairMillis();
    for (var repair : repairs.entrySet()) {
      FormerFolder copy;
      do {
        copy = FormerFolder.ofAll(repair.getKey().reason(), millis++, repair.getValue());
      } while (found.putIfAbsent(copy.name(), copy) != null);
    }
  }

  /** Returns where a part of the copy is. It may not exist. */
  public Path locate(FormerFolder copy, Part part) throws IOException {
    Path inside = root().resolve(copy.name()).resolve(part.directory());
    String origin = copy.origins().get(part);
    if (disk.exists(inside)) {
      return inside;
    } else if (origin != null) {
      return directory.resolve(origin);
    }
    return part == Part.STATE ? separateState(copy) : inside;
  }

  /** Returns whether any part of the copy still exists. */
  public boolean exists(FormerFolder copy) throws IOException {
    for (Part part : Part.values()) {
      if (disk.exists(locate(copy, part))) {
        return true;
      }
    }
    return disk.exists(root().resolve(copy.name()));
  }

  /** Measures a copy. */
  public FormerData describe(FormerFolder copy) throws IOException {
    long bytes = 0;
    for (Part part : Part.values()) {
      bytes += sizeOf(locate(copy, part));
    }
    return copy.describe(bytes);
  }

  private long sizeOf(Path path) throws IOException {
    if (!disk.isDirectory(path)) {
      return disk.stat(path).map(Disk.Stat::sizeBytes).orElse(0L);
    }
    long bytes = 0;
    for (String name : disk.list(path)) {
      bytes += sizeOf(path.resolve(name));
    }
    return bytes;
  }

  /**
   * Stores the missing records, and moves the folders of repairs into {@code superseded}. Deletes all damaged logs but the latest.
   * The host must not run, and no repair may be moving files.
   */
  public void adopt() throws IOException {
    for (FormerFolder copy : list()) {
      Path folder = root().resolve(copy.name());
      if (!disk.exists(folder) && !copy.origins().isEmpty()) {
        Path draft = root().resolve("all.tmp");
        prepare(draft, copy);
        publish(draft, copy);
      } else if (disk.exists(folder) && !disk.exists(folder.resolve(ABOUT))) {
        disk.replace(folder, ABOUT, copy.encode());
      }
      moveParts(copy, folder);
      if (copy.group().isEmpty()) {
        returnStates(locate(copy, Part.STATE));
      }
    }
    for (FormerFolder log : surplusLogs()) {
      delete(log);
    }
  }

  /** Returns all copies of {@link Reason#DAMAGED_LOG} but the latest. */
  public List<FormerFolder> surplusLogs() throws IOException {
    List<FormerFolder> logs =
        list().stream().filter(copy -> copy.reason() == Reason.DAMAGED_LOG).toList();
    return logs.subList(0, Math.max(0, logs.size() - DAMAGED_LOGS_MAX));
  }

  /** Deletes the snapshots and states in a copy of all groups, which are proved to have its commands. Returns its new record. */
  public FormerFolder keepOnlyLog(FormerFolder copy) throws IOException {
    SortedMap<Part, String> origins = new TreeMap<>(copy.origins());
    for (Part part : List.of(Part.SNAPSHOTS, Part.STATE)) {
      Path path = locate(copy, part);
      if (disk.exists(path)) {
        disk.deleteAll(path);
        disk.force(Objects.requireNonNull(path.getParent()));
      }
      origins.remove(part);
    }
    return changeReason(
        new FormerFolder(copy.name(), copy.reason(), copy.millis(), copy.groups(), origins),
        Reason.DAMAGED_LOG);
  }

  /** Moves a part into a folder, unless it is there or is missing. Returns false if it is on another volume. */
  private boolean tryMoveInto(Path folder, Part part, Path source) throws IOException {
    Path target = folder.resolve(part.directory());
    if (!disk.exists(target) && disk.exists(source)) {
      try {
        disk.rename(source, target);
      } catch (AtomicMoveNotSupportedException e) {
        return false;
      }
    }
    disk.force(folder);
    return true;
  }

  /** Moves the parts from their origins into the folder. Then forgets these origins, because the next repair uses them again. */
  private void moveParts(FormerFolder copy, Path folder) throws IOException {
    SortedMap<Part, String> remaining = new TreeMap<>(copy.origins());
    for (var origin : copy.origins().entrySet()) {
      Path source = directory.resolve(origin.getValue());
      if (tryMoveInto(folder, origin.getKey(), source)) {
        disk.force(directory);
        remaining.remove(origin.getKey());
      }
    }
    if (remaining.size() < copy.origins().size()) {
      var moved =
          new FormerFolder(copy.name(), copy.reason(), copy.millis(), copy.groups(), remaining);
      disk.replace(folder, ABOUT, moved.encode());
    }
  }

  /** Gives the copies of single replicas their states back, which a repair has moved with all others. */
  private void returnStates(Path keptStates) throws IOException {
    for (String name : namesIn(keptStates)) {
      if (name.startsWith(STATE_PREFIX) && !disk.exists(states().resolve(name))) {
        disk.rename(keptStates.resolve(name), states().resolve(name));
        disk.force(states());
        disk.force(keptStates);
      }
    }
  }

  /** Makes a folder empty but for the record of a copy. Its name must end with {@code .tmp}. */
  public void prepare(Path draft, FormerFolder copy) throws IOException {
    disk.deleteAll(draft);
    disk.createDirectories(draft);
    disk.replace(draft, ABOUT, copy.encode());
  }

  /** Stores another reason for a finished copy, which keeps its name. Returns its new record. */
  public FormerFolder changeReason(FormerFolder copy, Reason reason) throws IOException {
    FormerFolder changed =
        new FormerFolder(copy.name(), reason, copy.millis(), copy.groups(), copy.origins());
    disk.replace(root().resolve(copy.name()), ABOUT, changed.encode());
    return changed;
  }

  /** Gives a prepared folder its final name. */
  public void publish(Path draft, FormerFolder copy) throws IOException {
    disk.rename(draft, root().resolve(copy.name()));
    disk.force(root());
  }

  /** Returns the folder for the copy of a replica that is being deleted. */
  public Path unfinished(GroupId group) {
    return root().resolve("g" + group.value() + ".tmp");
  }

  /** Returns the groups that have an {@link #unfinished} copy. */
  public List<GroupId> listUnfinished() throws IOException {
    return namesIn(root()).stream()
        .map(UNFINISHED::matcher)
        .filter(Matcher::matches)
        .map(name -> GroupId.of(Long.parseLong(name.group(1))))
        .toList();
  }

  /** Moves the directory of a state machine into the {@link #unfinished} copy, and publishes that. Returns empty if there is none. */
  public Optional<FormerFolder> finish(GroupId group, Path state, long nowMillis)
      throws IOException {
    Path draft = unfinished(group);
    if (!disk.exists(draft)) {
      return Optional.empty();
    }
    FormerFolder stored =
        read(String.valueOf(draft.getFileName()))
            .filter(copy -> copy.group().equals(Optional.of(group)))
            .orElse(FormerFolder.of(group, "", Reason.UNKNOWN, nowMillis));
    String name = Objects.requireNonNull(stored.groups().get(group.value()));
    FormerFolder copy = FormerFolder.of(group, name, stored.reason(), stored.millis());
    if (!disk.exists(draft.resolve(Part.STATE.directory())) && !disk.exists(separateState(copy))) {
      disk.createDirectories(state);
      if (!tryMoveInto(draft, Part.STATE, state)) {
        disk.rename(state, separateState(copy));
      }
    }
    disk.force(draft);
    disk.force(states());
    publish(draft, copy);
    return Optional.of(copy);
  }

  /**
   * Publishes the {@link #unfinished} copies without their states, when the host's log is repaired. Only that log knew whether a
   * replica was already deleted, so the next start would discard what may be its only copy.
   */
  public void keepUnfinished(long nowMillis) throws IOException {
    for (GroupId group : listUnfinished()) {
      Path draft = unfinished(group);
      disk.deleteAll(draft.resolve(ABOUT)); // Its reason may be one that expires.
      disk.force(draft);
      publish(draft, FormerFolder.of(group, "", Reason.UNKNOWN, nowMillis));
    }
    if (disk.exists(root())) {
      disk.force(root());
    }
  }

  /** Deletes the parts of a copy, and then its record. */
  public void delete(FormerFolder copy) throws IOException {
    Path folder = root().resolve(copy.name());
    for (Part part : Part.values()) {
      Path path = locate(copy, part);
      if (!path.startsWith(folder) && disk.exists(path)) {
        disk.deleteAll(path);
        disk.force(Objects.requireNonNull(path.getParent()));
      }
      disk.deleteAll(folder.resolve(part.directory()));
    }
    disk.deleteAll(folder);
    disk.force(root());
  }

  private Path separateState(FormerFolder copy) {
    return states().resolve(STATE_PREFIX + copy.name());
  }

  private Path states() {
    return directory.resolve(Part.STATE.directory());
  }

  private List<String> namesIn(Path path) throws IOException {
    return disk.exists(path) ? disk.list(path) : List.of();
  }
}
