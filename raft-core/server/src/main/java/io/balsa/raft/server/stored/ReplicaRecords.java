package io.balsa.raft.server.stored;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.metadata.Metadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder {@code replicas}, with a {@link ReplicaRecord} for each stored replica, named by its group's id. Changes block, are
 * durable on return, and throw a {@link StorageException} if the disk fails. Changes for the same group must not overlap; reads use
 * a cache, and are thread-safe.
 */
public final class ReplicaRecords {
  private static final Logger log = LoggerFactory.getLogger(ReplicaRecords.class);

  public static final String DIRECTORY = "replicas";
  public static final String ID = "\\d{1,18}";

  /** An operator creates the file {@code ID.accept} to withdraw the record of a replica's damage. */
  private static final String ACCEPT = ".accept";

  private final Disk disk;
  private final Path directory;
  private final SortedMap<Long, ReplicaRecord> records = new ConcurrentSkipListMap<>();

  private interface Change {
    void run() throws IOException;
  }

  private ReplicaRecords(Disk disk, Path root) {
    this.disk = disk;
    this.directory = root.resolve(DIRECTORY);
  }

  /** Reads the records in a host's directory, and changes nothing. */
  public static ReplicaRecords read(Disk disk, Path root) throws IOException {
    ReplicaRecords read = new ReplicaRecords(disk, root);
    if (disk.exists(read.directory)) {
      for (String file : disk.list(read.directory)) {
        if (file.matches(ID)) {
          long group = Long.parseLong(file);
          read.records.put(
              group, ReplicaRecord.read(disk, read.path(group)).orElseGet(() -> read.lost(group)));
        }
      }
    }
    return read;
  }

  /** Stands in for an unreadable record, which may have said that the replica must not run. */
  private ReplicaRecord lost(long group) {
    return new ReplicaRecord("g" + group, false)
        .withDamage(Optional.of(new Damage(Damage.Kind.CORRUPT, path(group) + " is damaged")));
  }

  /** Reads the records for a host that starts, and withdraws the damage that its operator has accepted. */
  public static ReplicaRecords open(Disk disk, Path root) throws IOException {
    ReplicaRecords opened = read(disk, root);
    disk.createDirectory(root, DIRECTORY);
    // A killed process may have left changes unflushed, on which this one is about to rely.
    disk.force(opened.directory);
    for (long group : opened.records.keySet()) {
      ReplicaRecord.flushIfInterrupted(disk, opened.path(group));
    }
    for (String file : disk.list(opened.directory)) {
      if (file.matches(ID + "\\" + ACCEPT)) {
        long group = Long.parseLong(file.replace(ACCEPT, ""));
        log.warn("{}: an operator has accepted the state of this replica", opened.path(group));
        opened.update(group, record -> record.withDamage(Optional.empty()));
        disk.delete(opened.directory.resolve(file));
        disk.force(opened.directory);
      }
    }
    opened.put(Metadata.GROUP, Metadata.NAME, false);
    return opened;
  }

  public Optional<ReplicaRecord> of(long group) {
    return Optional.ofNullable(records.get(group));
  }

  /** Returns the names of the groups whose replicas run even while the metadata is unavailable. Omits the metadata group. */
  public SortedMap<Long, String> running() {
    return names(record -> !record.isDeleted());
  }

  /** Returns the names of the groups whose replicas are stored, but don't run. */
  public SortedMap<Long, String> deleted() {
    return names(ReplicaRecord::isDeleted);
  }

  /** Returns the groups whose replicas are recorded as damaged or outvoted. */
  public SortedMap<Long, String> damaged() {
    return names(record -> record.damage().isPresent());
  }

  public SortedMap<Long, String> diverged() {
    return names(record -> record.divergence().isPresent());
  }

  public SortedMap<Long, String> stored() {
    return names(record -> true);
  }

  private SortedMap<Long, String> names(Predicate<ReplicaRecord> condition) {
    SortedMap<Long, String> names = new TreeMap<>();
    records.forEach((group, record) -> {
      if (group != Metadata.GROUP && condition.test(record)) {
        names.put(group, record.name());
      }
    });
    return names;
  }

  /** Reliable only while the group has no background task. */
  public boolean isStored(long group) {
    return records.containsKey(group);
  }

  public boolean isRunning(long group) {
    return of(group).filter(record -> !record.isDeleted()).isPresent();
  }

  public boolean isRunning(String name) {
    return records.values().stream()
        .anyMatch(record -> !record.isDeleted() && record.name().equals(name));
  }

  public boolean isAnyOutvoted() {
    return records.values().stream().anyMatch(ReplicaRecord::isOutvoted);
  }

  public String nameOf(long group) {
    return of(group).map(ReplicaRecord::name).orElse("g" + group);
  }

  public void markRunning(long group, String name) {
    put(group, name, false);
  }

  public void markDeleted(long group, String name) {
    put(group, name, true);
  }

  private void put(long group, String name, boolean isDeleted) {
    if (isStored(group)) {
      update(group, record -> record.with(name, isDeleted));
      return;
    }
    ReplicaRecord record = new ReplicaRecord(name, isDeleted);
    apply(() -> {
      record.create(disk, path(group));
      disk.force(directory);
    });
    records.put(group, record);
  }

  /** Records damage, because a restart may not find it again: a rolled-back replica looks intact. Keeps the first of the gravest kind. */
  public void markDamaged(long group, Damage damage) {
    update(
        group,
        record ->
            record.damage().isEmpty() || (damage.isOutvoted() && !record.isOutvoted())
                ? record.withDamage(Optional.of(damage))
                : record);
  }

  public void setDivergence(long group, Optional<Finding> finding) {
    update(group, record -> record.withDivergence(finding));
  }

  /** Forgets the damage and the divergence of a replica whose data is gone. */
  public void clearFindings(long group) {
    update(group, record -> new ReplicaRecord(record.name(), record.isDeleted()));
  }

  /** Throws the recorded damage of a replica, if any. */
  public void requireUndamaged(long group) {
    Damage damage = of(group).flatMap(ReplicaRecord::damage).orElse(null);
    if (damage != null) {
      String message =
          "%s. To accept its state, create the empty file %s and restart the host"
              .formatted(damage.text(), path(group) + ACCEPT);
      throw switch (damage.kind()) {
        case CORRUPT -> new DataCorruptionException(message);
        case OUTVOTED -> new DataCorruptionException.Outvoted(message);
        case ROLLED_BACK -> new DataCorruptionException.RolledBack(message);
      };
    }
  }

  public void remove(long group) {
    if (isStored(group)) {
      apply(() -> {
        disk.deleteAll(path(group));
        disk.force(directory);
      });
      records.remove(group);
    }
  }

  /** Has no effect if the group has no record. */
  private void update(long group, UnaryOperator<ReplicaRecord> change) {
    ReplicaRecord before = records.get(group);
    ReplicaRecord after = before == null ? null : change.apply(before);
    if (after != null && !after.equals(before)) {
      apply(() -> {
        if (disk.exists(path(group))) {
          after.overwrite(disk, path(group));
        } else { // The file was deleted.
          after.create(disk, path(group));
          disk.force(directory);
        }
      });
      records.put(group, after);
    }
  }

  private Path path(long group) {
    return directory.resolve(Long.toString(group));
  }

  private void apply(Change change) {
    try {
      change.run();
    } catch (IOException e) {
      throw new StorageException("can't use " + directory + ": " + e, e);
    }
  }
}
