package io.balsa.kv.server.directory;

import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.lifecycle.DirectoryRepair;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * Puts a new member's files into a data directory. What the directory held is moved to {@code former-TIME} in it, which is a data
 * directory itself, and is never deleted. After a crash, the member starts with either its old or its new files. Blocks. Used once.
 */
public final class Replacement implements Closeable {
  /*
   * The new files are written to DIR/.restoring, with the log among them, and flushed. The file "plan" in that directory then decides
   * the replacement. The process that finds a plan and gets both locks carries it out: the command, or else the member's next start. Each step
   * can be repeated:
   *
   *   SET_ASIDE   move the logs in --wal-dir to WAL/former-TIME, and DIR/member to DIR/former-TIME
   *   INSTALL     copy the log to --wal-dir, which may be another volume; rename the files to DIR/member/balsa; delete the plan
   */
  private static final String FORMER = "former-";
  private static final String PLAN = "plan";
  private static final String MEMBER = "member";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private enum Step {
    SET_ASIDE,
    INSTALL
  }

  private record Plan(Step step, String former, Optional<Path> walDir) {
    byte[] encode() {
      String wal = walDir.map(Path::toString).orElse("");
      return "step=%s\nformer=%s\nwal=%s\n"
          .formatted(step, former, URLEncoder.encode(wal, StandardCharsets.UTF_8))
          .getBytes(StandardCharsets.UTF_8);
    }

    static Plan decode(byte[] file) throws IOException {
      Properties fields = new Properties();
      fields.load(new ByteArrayInputStream(file));
      String wal = URLDecoder.decode(fields.getProperty("wal", ""), StandardCharsets.UTF_8);
      return new Plan(
          Step.valueOf(fields.getProperty("step", "")),
          fields.getProperty("former", ""),
          Optional.of(wal).filter(text -> !text.isEmpty()).map(Path::of));
    }
  }

  private final Disk disk;
  private final Path dir;
  private final Path staging;
  private final FileOwner owner;

  /** The directories that didn't exist before, the outermost first. */
  private final List<Path> created = new ArrayList<>();

  private final Closeable lock;

  /**
   * Locks the directory against other restores, and creates it if necessary.
   *
   * @throws StartupException if another restore is running
   */
  public Replacement(Disk disk, Path dataDir, FileOwner owner) throws IOException {
    this.disk = disk;
    this.dir = dataDir.toAbsolutePath().normalize();
    this.staging = dir.resolve(DataDirectory.RESTORING);
    this.owner = owner;
    create(staging);
    this.lock =
        disk.lock(staging.resolve("lock"))
            .orElseThrow(
                () -> new StartupException("another restore is already writing to " + staging));
  }

  /** Whether a replacement is decided, but not carried out. A running member must stop for it. */
  public static boolean isPending(Disk disk, Path dataDir) {
    try {
      return disk.exists(dataDir.resolve(DataDirectory.RESTORING).resolve(PLAN));
    } catch (IOException e) {
      return false; // Opening the directory reports the error.
    }
  }

  /** Carries out a pending replacement before the member's start. */
  public static void resume(Disk disk, Path dataDir) {
    if (isPending(disk, dataDir)) {
      try (Replacement pending = new Replacement(disk, dataDir, FileOwner.WRITER)) {
        if (!pending.tryFinish()) {
          throw DataDirectory.inUse(dataDir);
        }
      } catch (IOException e) {
        throw DataDirectory.unusable(dataDir, e);
      }
    }
  }

  /** Whether a directory has nothing that a replacement would set aside. */
  public static boolean isVacant(Disk disk, Path dataDir) throws IOException {
    return !disk.exists(dataDir)
        || (disk.isDirectory(dataDir)
            && disk.list(dataDir).stream()
                .allMatch(name ->
                    name.startsWith(FORMER)
                        || List.of(DataDirectory.RESTORING, "lost+found").contains(name)));
  }

  /** Returns the directories with data that was set aside, the oldest first. */
  public static List<Path> listFormer(Disk disk, Path dataDir) throws IOException {
    return disk.list(dataDir).stream()
        .filter(name -> name.startsWith(FORMER))
        .map(dataDir::resolve)
        .toList();
  }

  /** Returns the absolute path of the data directory that has set this one aside, or else of this one. */
  public static Path homeOf(Path dataDir) {
    Path dir = dataDir.toAbsolutePath().normalize();
    return String.valueOf(dir.getFileName()).startsWith(FORMER) ? dir.resolveSibling("") : dir;
  }

  /** Discards the files and the plan of an earlier attempt, and returns an empty data directory for the new files. */
  public Path stage() throws IOException {
    requireOneVolume();
    Optional<Plan> earlier = plan();
    Optional<Path> copiedLog =
        earlier.filter(plan -> plan.step() == Step.INSTALL).flatMap(this::separateLog);
    if (copiedLog.isPresent() && !DataDirectory.hasIdentity(disk, dir)) {
      clear(copiedLog.get());
    }
    disk.deleteAll(staging.resolve(PLAN));
    disk.force(staging);
    disk.deleteAll(staging.resolve(MEMBER));
    return staging;
  }

  /** A volume that is mounted among the member's files would return with the old content. */
  private void requireOneVolume() throws IOException {
    Path files = DataDirectory.filesIn(dir);
    for (Path part : List.of(files.resolve("log"), files.resolve("state"), files)) {
      if (Files.exists(part) && !Files.getFileStore(part).equals(Files.getFileStore(dir))) {
        throw new StartupException(
            "%s is on another volume than %s, so it can't be moved aside. Nothing was changed. Restore into a new --data-dir"
                .formatted(part, dir));
      }
    }
  }

  /**
   * Decides that the staged files replace the directory's. Durable on return.
   *
   * @param walDir the new member's {@code --wal-dir}
   * @return where the former data will be; empty if there is none
   */
  public Optional<Path> decide(Optional<Path> walDir, long nowMillis) throws IOException {
    Optional<Path> wal = walDir.map(path -> path.toAbsolutePath().normalize());
    String former = FORMER + TIME.format(Instant.ofEpochMilli(nowMillis));
    while (disk.exists(dir.resolve(former)) || disk.exists(wal.orElse(dir).resolve(former))) {
      former += "+";
    }
    Plan plan = new Plan(Step.SET_ASIDE, former, wal);
    if (wal.isPresent() && !wal.get().startsWith(dir.resolve(MEMBER))) {
      create(wal.get()); // Fails while nothing has changed.
    }
    FileTrees.force(disk, staging.resolve(MEMBER));
    owner.receive(staging);
    handOverCreated();
    record(plan);
    return disk.exists(dir.resolve(MEMBER)) ? Optional.of(dir.resolve(former)) : Optional.empty();
  }

  /** Carries out the plan, if there is one. Returns false, and changes nothing, if the old member is running. */
  public boolean tryFinish() throws IOException {
    Optional<Plan> plan = plan();
    if (plan.isEmpty()) {
      return true;
    }
    if (plan.get().step() == Step.SET_ASIDE) {
      Optional<Closeable> stopped = DataDirectory.tryLock(disk, dir);
      if (stopped.isEmpty()) {
        return false;
      }
      try (var _ = stopped.get()) {
        setAside(plan.get());
      }
      record(new Plan(Step.INSTALL, plan.get().former(), plan.get().walDir()));
    }
    install(plan.get());
    disk.delete(staging.resolve(PLAN));
    disk.force(staging);
    return true;
  }

  private void setAside(Plan plan) throws IOException {
    Path member = dir.resolve(MEMBER);
    Path former = dir.resolve(plan.former());
    Optional<Path> log = separateLog(plan);
    // Logs below DIR/member move with it.
    Optional<Path> wal = plan.walDir().filter(path -> !path.startsWith(member));
    if (wal.isPresent() && disk.exists(wal.get())) {
      Path to = wal.get().resolve(plan.former());
      move(
          wal.get(),
          disk.list(wal.get()).stream().filter(name -> name.endsWith(".wal")).toList(),
          to);
      if (log.isPresent() && disk.exists(log.get())) {
        move(log.get(), DirectoryRepair.listData(disk, log.get()), to.resolve("log"));
      }
      owner.receive(to);
    }
    move(dir, disk.exists(member) ? List.of(MEMBER) : List.of(), former);
    if (log.isPresent()) {
      Path movedWal =
          wal.map(path -> path.resolve(plan.former()))
              .orElseGet(() -> former.resolve(dir.relativize(plan.walDir().orElseThrow())));
      if (disk.exists(movedWal.resolve("log")) && DataDirectory.hasIdentity(disk, former)) {
        LogLocation.of(disk, DataDirectory.filesIn(former), Optional.of(movedWal)).relocate();
      }
    }
    owner.receive(former);
  }

  private void move(Path from, List<String> names, Path to) throws IOException {
    for (String name : names) {
      disk.createDirectories(to);
      disk.rename(from.resolve(name), to.resolve(name));
    }
    if (disk.exists(to)) {
      disk.force(to);
      disk.force(from);
    }
  }

  private void install(Plan plan) throws IOException {
    Path staged = DataDirectory.filesIn(staging);
    Optional<Path> log = separateLog(plan);
    if (!DataDirectory.hasIdentity(disk, dir)) {
      if (log.isPresent()) {
        moveLog(staged, log.get(), plan);
      }
      disk.createDirectories(dir.resolve(MEMBER));
      owner.receive(staged);
      disk.rename(staged, DataDirectory.filesIn(dir));
    }
    disk.force(dir.resolve(MEMBER));
    EtcdFiles etcd = new EtcdFiles(disk, dir, plan.walDir());
    etcd.markRestored();
    owner.receive(dir.resolve(MEMBER));
    owner.receive(etcd.marker());
    if (log.isPresent()) {
      owner.receive(log.get());
    }
    handOverCreated();
  }

  private void moveLog(Path staged, Path log, Plan plan) throws IOException {
    Path inside = staged.resolve("log");
    if (disk.exists(inside) && DataDirectory.findLog(disk, staging).equals(inside)) {
      create(log);
      clear(log);
      FileTrees.copy(disk, inside, log, name -> false);
      FileTrees.force(disk, log);
      LogLocation.of(disk, staged, plan.walDir()).relocate();
    }
    disk.deleteAll(inside);
    disk.force(staged);
  }

  private Optional<Path> separateLog(Plan plan) {
    LogLocation location = LogLocation.of(disk, DataDirectory.filesIn(dir), plan.walDir());
    return location.isDefault() ? Optional.empty() : Optional.of(location.path());
  }

  private void clear(Path log) throws IOException {
    for (String name : disk.exists(log) ? DirectoryRepair.listData(disk, log) : List.<String>of()) {
      disk.deleteAll(log.resolve(name));
    }
  }

  private Optional<Plan> plan() throws IOException {
    return isPending(disk, dir)
        ? Optional.of(Plan.decode(disk.read(staging.resolve(PLAN))))
        : Optional.empty();
  }

  private void record(Plan plan) throws IOException {
    disk.replace(staging, PLAN, plan.encode());
    owner.receiveOnly(staging.resolve(PLAN));
  }

  private void create(Path directory) throws IOException {
    int outermost = created.size();
    for (Path path = directory; path != null && !disk.exists(path); path = path.getParent()) {
      created.add(outermost, path);
    }
    disk.createDirectories(directory);
  }

  private void handOverCreated() throws IOException {
    for (Path directory : created.reversed()) {
      owner.receiveOnly(directory);
    }
  }

  /** Releases the lock. Unless a plan is pending, deletes the staged files, and the data directory if it was created for nothing. */
  @Override
  public void close() throws IOException {
    try (lock) {
      if (!isPending(disk, dir)) {
        disk.deleteAll(staging);
        disk.force(dir);
        if (created.contains(dir) && disk.list(dir).isEmpty()) {
          disk.deleteAll(dir);
        }
      }
    }
  }
}
