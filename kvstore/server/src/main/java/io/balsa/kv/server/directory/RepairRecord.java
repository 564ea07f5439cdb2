package io.balsa.kv.server.directory;

import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.StartupException;
import io.balsa.raft.file.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records repairs in the data directory, so that they can continue after a crash. Used by one thread at a time.
 *
 * <pre>
 * damaged   the damage that stopped the member; deleted by the repair
 * repair    the repair in progress
 * repairs   the times and new ids of the latest repairs
 * </pre>
 */
public final class RepairRecord {
  private static final Logger log = LoggerFactory.getLogger(RepairRecord.class);
  private static final int TIMES_MAX = 10;
  private static final Pattern PENDING_REPAIR =
      Pattern.compile("member ([0-9a-f]{16}) comes back as ([0-9a-f]{16}): ([^\n]*)\n");

  private static final String DAMAGED = "damaged";
  private static final String REPAIR = "repair";
  private static final String REPAIRS = "repairs";

  /** The content of the file {@code damaged} after a late restore. */
  private static final String LATE_RESTORE = "it was restored with --late, and lacks later changes";

  private final Disk disk;
  private final Path dir;

  public RepairRecord(Disk disk, Path dataDir) {
    this.disk = disk;
    this.dir = DataDirectory.filesIn(dataDir);
  }

  /** A repair in progress: the damage, and the new member that replaces the old one. */
  public record PendingRepair(MemberId old, MemberId replacement, String damage) {}

  /** Durably records the damage that stops the member. */
  public void recordDamage(String damage) {
    try {
      write(DAMAGED, oneLine(damage));
    } catch (StartupException e) {
      // Not fatal: the member stops anyway, and the next start detects the damage again.
      log.warn("can't record in {} that the data is damaged", dir, e);
    }
  }

  /**
   * Durably records that the member was restored with {@code --late}, so that its first start replaces it.
   *
   * @throws StartupException if writing fails
   */
  public void recordLateRestore() {
    write(DAMAGED, LATE_RESTORE);
  }

  /** Returns whether a late restore needs the repair, which then also runs if automatic repairs are off. */
  public boolean isLateRestore() {
    return damage().filter(LATE_RESTORE::equals).isPresent();
  }

  public Optional<String> damage() {
    return read(DAMAGED).map(String::strip);
  }

  /** @throws StartupException if the file is invalid */
  public Optional<PendingRepair> pendingRepair() {
    return read(REPAIR).map(this::parse);
  }

  private PendingRepair parse(String text) {
    Matcher repair = PENDING_REPAIR.matcher(text);
    if (!repair.matches()) {
      throw new StartupException(
          dir.resolve(REPAIR)
              + " is invalid: delete it and start again; if the data is damaged, a new repair starts");
    }
    return new PendingRepair(id(repair.group(1)), id(repair.group(2)), repair.group(3));
  }

  private static MemberId id(String hex) {
    return new MemberId(Long.parseUnsignedLong(hex, 16));
  }

  /**
   * Durably records the start of a repair.
   *
   * @throws StartupException if writing fails; the record may have been written nevertheless
   */
  public void begin(PendingRepair repair) {
    write(
        REPAIR,
        "member "
            + repair.old().toNodeId()
            + " comes back as "
            + repair.replacement().toNodeId()
            + ": "
            + oneLine(repair.damage()));
  }

  /**
   * Records the time of a completed repair and deletes the other records of this repair.
   *
   * @throws StartupException if writing fails; the next start must then call this method again
   */
  public void complete(Instant now) {
    Optional<String> suffix = pendingRepair().map(repair -> " " + repair.replacement().toNodeId());
    if (suffix.isPresent()) {
      List<String> times = new ArrayList<>(times());
      times.removeIf(line -> line.endsWith(suffix.get())); // An interrupted call has added it.
      times.add(now + suffix.get());
      write(
          REPAIRS,
          String.join("\n", times.subList(Math.max(0, times.size() - TIMES_MAX), times.size())));
    }
    discard();
  }

  /** Durably deletes the records of the damage and of a repair in progress. */
  public void discard() {
    delete(DAMAGED);
    delete(REPAIR);
  }

  /** Counts the repairs in a period that ends {@code now}. */
  public long repairsWithin(Duration period, Instant now) {
    Instant from = now.minus(period);
    return times().stream()
        .filter(line -> !Instant.parse(line.split(" ", 2)[0]).isBefore(from))
        .count();
  }

  private List<String> times() {
    return read(REPAIRS)
        .map(
            text ->
                text.lines()
                    .filter(
                        line ->
                            line.matches(
                                "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?Z( \\w+)?"))
                    .toList())
        .orElse(List.of());
  }

  private static String oneLine(String text) {
    return text.replaceAll("\\s+", " ");
  }

  private Optional<String> read(String name) {
    Path file = dir.resolve(name);
    try {
      return disk.exists(file)
          ? Optional.of(new String(disk.read(file), StandardCharsets.UTF_8))
          : Optional.empty();
    } catch (IOException e) {
      throw failed("read", name, e);
    }
  }

  private void write(String name, String text) {
    try {
      disk.replace(dir, name, (text + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw failed("write", name, e);
    }
  }

  private void delete(String name) {
    try {
      disk.deleteAll(dir.resolve(name));
      disk.force(dir);
    } catch (IOException e) {
      throw failed("delete", name, e);
    }
  }

  private StartupException failed(String action, String name, IOException e) {
    return new StartupException(
        "can't " + action + " " + dir.resolve(name) + ": " + e + ". Fix this and start again", e);
  }
}
