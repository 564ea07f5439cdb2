package io.balsa.raft.lifecycle;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.HostIdentity;
import io.balsa.raft.protocol.RefillAdvice;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The durable steps that make a damaged data directory empty, so that Raft refills it under the same node id (decision 85). A crash
 * at any step is safe. Blocks. Used by one thread at a time, which must hold the directory's lock for all changes.
 *
 * <pre>
 *            recordDamage             a quorum has confirmed              the data is set aside
 *   USABLE ───────────────► DAMAGED ─────────────────────────► CLEARING ───────────────────────► USABLE
 * </pre>
 *
 * <p>A host may use only a usable directory. If a repair fails, it must not start: its files may open, and still lack votes and
 * acknowledged entries. Only an operator can {@linkplain #forgetDamage accept} that.
 */
public final class DirectoryRepair {
  /*
   *   repair          three lines: the state, the damage, and the times of the latest repairs
   *   cluster         a copy of the log's cluster id, which is needed when the log is unreadable
   *   keeping         the number N, while files are being moved to *.kept-N
   *   log.damaged-N, *.kept-N   see clear
   */
  private static final String REPAIR = "repair";
  private static final String CLUSTER = "cluster";
  private static final String KEEPING = "keeping";
  private static final Pattern TEXT =
      Pattern.compile("(USABLE|DAMAGED|CLEARING)\n([^\n]*)\nrepairs:((?: \\d{1,18})*)\n");

  /** The maximum number of repairs within {@link #PERIOD}. More repairs indicate a failing disk. */
  private static final int REPAIRS_MAX = 2;

  private static final Duration PERIOD = Duration.ofMinutes(10);

  /** What is known about a directory's data. */
  public enum State {
    /** No damage is known. The directory may be empty. */
    USABLE,
    /** Damage was found. All files are still in their places. */
    DAMAGED,
    /** A repair has begun to empty the directory. Some files may be gone, so the repair must be completed. */
    CLEARING
  }

  /** The steps of a repair that the program that owns the directory implements. Both are repeated after a crash. */
  public interface Steps {
    /**
     * Blocks until a {@link QuorumProbe} has confirmed that all groups can continue without this directory's data, or throws an
     * exception.
     *
     * @param cluster the {@linkplain #recordCluster recorded} id; 0 if there is none
     */
    void confirmQuorum(long cluster) throws IOException;

    /** Empties the directory: calls {@link DirectoryRepair#clear}, and deletes the program's other records of the data. */
    void clear() throws IOException;
  }

  /** @param repairs the times of recent repairs, in milliseconds since 1970 */
  private record Content(State state, String damage, List<Long> repairs) {}

  private final Disk disk;
  private final Path directory;

  /** Creates an instance that stores its state in small files in this directory. */
  public DirectoryRepair(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  public State state() throws IOException {
    return read().state();
  }

  /** Returns the description of the latest damage; empty if there has been none. */
  public String damage() throws IOException {
    return read().damage();
  }

  /** Returns when the latest repair began, in milliseconds since 1970; 0 if there has been none. */
  public long lastRepairMillis() throws IOException {
    return read().repairs().stream().reduce(0L, (earlier, later) -> later);
  }

  /** Records damage that a running host has found, because its next start may not read the damaged part. */
  public void recordDamage(String damage) throws IOException {
    Content before = read();
    if (before.state() == State.USABLE) {
      write(new Content(State.DAMAGED, damage, before.repairs()));
    }
  }

  /** Declares the directory usable, for example because an operator continues with its data. Remaining damage is found again. */
  public void forgetDamage() throws IOException {
    Content before = read();
    if (before.state() != State.USABLE) {
      write(new Content(State.USABLE, before.damage(), before.repairs()));
    }
  }

  /**
   * Records the directory's cluster id, so that only a quorum of this cluster can later confirm a repair. Call it only once all
   * replicas are open: a new log in place of a lost one can have joined another cluster. May run concurrently with {@link
   * #recordDamage}.
   */
  public void recordCluster(long cluster) throws IOException {
    disk.replace(
        directory, CLUSTER, (HostIdentity.format(cluster) + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Empties the directory, or completes an interrupted repair. Its stores must be closed. Changes nothing until a quorum has
   * confirmed that it can continue without this data.
   *
   * @param nowMillis the milliseconds since 1970
   * @throws IOException if a step fails, or if this would be the third repair within ten minutes
   */
  public void run(String damage, long nowMillis, Steps steps) throws IOException {
    Content before = read();
    List<Long> repairs = new ArrayList<>(before.repairs());
    if (before.state() != State.CLEARING) {
      repairs.removeIf(at -> !isRecent(at, nowMillis));
      Optional<String> refusal = refusal(repairs, nowMillis);
      if (refusal.isPresent()) {
        throw new IOException(refusal.get());
      }
      repairs.add(nowMillis);
    }
    // When an interrupted repair resumes, checks again that a quorum can continue without this
    // data: the quorum may be gone by now, or this directory may be a copy.
    steps.confirmQuorum(cluster());
    write(new Content(State.CLEARING, damage, repairs));
    steps.clear();
    write(new Content(State.USABLE, damage, repairs));
  }

  /**
   * Returns the reason for refusing a repair that would be the third within ten minutes; otherwise empty. {@link #run} applies
   * this limit by itself; it is public for the repair of a single replica.
   *
   * @param repairs the times of earlier repairs, in milliseconds since 1970
   */
  public static Optional<String> refusal(List<Long> repairs, long nowMillis) {
    return repairs.stream().filter(at -> isRecent(at, nowMillis)).count() < REPAIRS_MAX
        ? Optional.empty()
        : Optional.of(
            "it was repaired twice within ten minutes, so the disk is probably failing. Replace the disk, or wait");
  }

  private static boolean isRecent(long millis, long nowMillis) {
    return Math.abs(nowMillis - millis) <= PERIOD.toMillis();
  }

  /**
   * Durably empties the directories of the log, the snapshots and the states. Can be repeated after a crash.
   *
   * <p>Usually, it moves the log to {@code log.damaged-N}, retains the latest two of these, and deletes the other data, whose disk
   * space is needed for the new copy from the leader. But if the data may be the only copy of some writes, it moves each
   * directory's files to {@code NAME.kept-N}, all with the same number. No later repair deletes these. Moved files are beside their
   * directory, or within it if it is a volume of its own.
   *
   * @param others the directories of the snapshots and states
   * @param mayBeOnlyCopy whether the other hosts may lack some of the data. This is always assumed if no {@linkplain #cluster
   *     cluster} is recorded, because they may then belong to another cluster
   */
  public void clear(Path log, List<Path> others, boolean mayBeOnlyCopy) throws IOException {
    if (mayBeOnlyCopy || cluster() == HostIdentity.NO_CLUSTER || interruptedNumber().isPresent()) {
      keep(
          Stream.concat(Stream.of(log), others.stream())
              .map(part -> new DamagedFiles(disk, part))
              .toList());
      return;
    }
    new DamagedFiles(disk, log).setAside();
    for (Path part : others) {
      new DamagedFiles(disk, part).delete();
    }
  }

  private void keep(List<DamagedFiles> parts) throws IOException {
    int number = chooseNumber(parts);
    // Record the decision first, because the reason for it may be among the moved files.
    disk.replace(directory, KEEPING, (number + "\n").getBytes(StandardCharsets.UTF_8));
    for (DamagedFiles part : parts) {
      part.keep(number);
    }
    disk.delete(directory.resolve(KEEPING));
    disk.force(directory);
  }

  /**
   * Returns the number of an interrupted call, or else a new one. A new one is also needed if an operator has cancelled the
   * interrupted repair, and an emptied directory has files again.
   */
  private int chooseNumber(List<DamagedFiles> parts) throws IOException {
    Optional<Integer> resumed = interruptedNumber();
    int last = 0;
    for (DamagedFiles part : parts) {
      last = Math.max(last, part.lastKeptNumber());
      if (resumed.isPresent() && !part.canKeep(resumed.get())) {
        resumed = Optional.empty();
      }
    }
    return resumed.orElse(last + 1);
  }

  private Optional<Integer> interruptedNumber() throws IOException {
    return parse(KEEPING, Pattern.compile("(\\d{1,9})\n"))
        .map(text -> Integer.valueOf(text.group(1)));
  }

  /** Returns the folders {@code NAME.kept-N} of these directories. A program warns of them at each start, until they are deleted. */
  public List<Path> listKept(List<Path> parts) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Path part : parts) {
      kept.addAll(new DamagedFiles(disk, part).kept());
    }
    return kept;
  }

  /**
   * Returns the names of the current data in a directory such as {@code log}. Omits what a volume of its own contains besides:
   * {@code lost+found}, and the folders of earlier repairs.
   */
  public static List<String> listData(Disk disk, Path part) throws IOException {
    return new DamagedFiles(disk, part).dataNames();
  }

  /** Returns the cluster id that {@link #recordCluster} has stored; 0 if there is none. */
  public long cluster() throws IOException {
    return parse(CLUSTER, Pattern.compile("([0-9a-f]{16})\n"))
        .map(text -> Long.parseUnsignedLong(text.group(1), 16))
        .orElse(0L);
  }

  private Content read() throws IOException {
    return parse(REPAIR, TEXT)
        .map(text ->
            new Content(
                State.valueOf(text.group(1)),
                text.group(2),
                Stream.of(text.group(3).split(" ")).skip(1).map(Long::valueOf).toList()))
        .orElse(new Content(State.USABLE, "", List.of()));
  }

  private Optional<Matcher> parse(String name, Pattern format) throws IOException {
    Path file = directory.resolve(name);
    if (!disk.exists(file)) {
      return Optional.empty();
    }
    Matcher text = format.matcher(new String(disk.read(file), StandardCharsets.UTF_8));
    if (!text.matches()) {
      String advice =
          name.equals(REPAIR)
              ? "It may have recorded that the data is damaged. If a majority runs without this member, move the data directory away, and start with "
                  + RefillAdvice.SETTING
                  + ". If no such majority can return, delete only this file, to continue with the data"
              : "Delete it, and start again";
      throw new IOException(file + " is invalid. " + advice);
    }
    return Optional.of(text);
  }

  private void write(Content content) throws IOException {
    String text =
        content.state()
            + "\n"
            + content.damage().replaceAll("\\s+", " ")
            + "\nrepairs:"
            + content.repairs().stream().map(at -> " " + at).collect(Collectors.joining())
            + "\n";
    disk.replace(directory, REPAIR, text.getBytes(StandardCharsets.UTF_8));
  }
}
