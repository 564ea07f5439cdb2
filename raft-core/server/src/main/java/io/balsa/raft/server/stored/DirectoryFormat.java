package io.balsa.raft.server.stored;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.model.StorageException;
import io.balsa.raft.model.UnsupportedFormatException;
import io.balsa.raft.server.divergence.Finding;
import io.balsa.raft.server.metadata.Metadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The version stamp of a server's directory, and the migration from format 1, which had no stamp. A crash at any step is safe:
 *
 * <ol>
 *   <li>Write a {@link ReplicaRecord} for the marker files of each replica. The directory still is one of format 1.
 *   <li>Change the file {@code kind}, and add a marker file for a group that can't exist. A build for format 1 checks no stamp, but
 *       now refuses to start, and gets no confirmation for a repair. The records are valid from here on.
 *   <li>Write the stamp, and delete the other marker files.
 * </ol>
 *
 * <p>A new directory takes the same steps. Blocks.
 */
public record DirectoryFormat(Disk disk, Path root) {
  private static final int CURRENT = 2;
  private static final String STAMP = "version";

  /** Says whether the replicas are those of a data host or of a witness. */
  private static final String KIND = "kind";

  private static final String DATA_HOST = "data host";
  private static final String WITNESS = "witness";

  /** Follows the kind since format 2. A build for format 1 prints it in its refusal. */
  private static final String KIND_SUFFIX = " of a newer version of Balsa";

  /** Without any marker file, a build for format 1 would overwrite the kind. */
  private static final String GUARD = "999999999999999999";

  // The folders of format 1. Each has a text file for a group, named by its id.
  private static final String RUNNING = "groups";
  private static final String DELETED = "deleted";
  private static final String DAMAGED = "damaged";
  private static final String DIVERGED = "diverged";
  private static final Pattern MARKER = Pattern.compile("(\\d{1,18})(\\.diverged|\\.outvoted)*");
  private static final String OUTVOTED = "outvoted: ";

  /** @param file its name, whose suffixes stand for marker files for which a full disk had no room */
  private record Marker(String file, String text) {}

  /** Refuses the directory of a later release. Needs no lock, and writes nothing. */
  public void requireSupported() throws IOException {
    String stamp = read(STAMP).map(String::strip).orElse(null);
    if (stamp == null) {
      return;
    } else if (!stamp.matches("\\d{1,9}")) {
      throw new StorageException(
          "%s is invalid. If this version of Balsa has last used the directory, delete the file. Nothing was written"
              .formatted(root.resolve(STAMP)));
    }
    UnsupportedFormatException.check(
        root.resolve(STAMP).toString(), "format", Integer.parseInt(stamp), CURRENT);
  }

  /** Brings the locked directory to the current format, and checks that it belongs to this kind of host. */
  public void upgrade(String host, boolean isWitness) throws IOException {
    String configured = isWitness ? WITNESS : DATA_HOST;
    Optional<String> kind = read(KIND);
    boolean hasStamp = disk.exists(root.resolve(STAMP));
    boolean hasRecords = hasStamp || kind.filter(text -> text.endsWith(KIND_SUFFIX)).isPresent();
    SortedMap<Long, ReplicaRecord> migrated = hasRecords ? new TreeMap<>() : readMarkers();
    boolean hasReplicas =
        hasRecords
            ? !ReplicaRecords.read(disk, root).stored().isEmpty()
            : !migrated.tailMap(Metadata.GROUP + 1).isEmpty();
    // A witness that its groups take for a data host would acknowledge commands, and discard them.
    String stored =
        hasReplicas ? readText(root.resolve(KIND)).replace(KIND_SUFFIX, "") : configured;
    if (!stored.equals(configured)) {
      throw new InvalidConfigException(
          "%s belongs to a %s, which can't become a %s. Start %s as before, or remove it and add it with an empty directory"
              .formatted(root, stored, configured, host));
    }
    if (!hasRecords && kind.isPresent()) {
      writeRecords(migrated);
    }
    if (!kind.equals(Optional.of(configured + KIND_SUFFIX))) {
      write(root, KIND, configured + KIND_SUFFIX);
    }
    if (!hasStamp) {
      disk.createDirectory(root, RUNNING);
      write(root.resolve(RUNNING), GUARD, "a newer version of Balsa");
      write(root, STAMP, CURRENT + "\n");
    }
    deleteMarkers();
  }

  /** Returns the names of the groups that have a replica here, in either format. Changes nothing. */
  public SortedMap<Long, String> groupNames() throws IOException {
    SortedMap<Long, String> names = new TreeMap<>();
    readMarkers().forEach((group, record) -> names.put(group, record.name()));
    names.putAll(ReplicaRecords.read(disk, root).stored());
    return names;
  }

  private SortedMap<Long, ReplicaRecord> readMarkers() throws IOException {
    SortedMap<Long, Marker> damaged = markers(DAMAGED);
    SortedMap<Long, Marker> diverged = markers(DIVERGED);
    SortedMap<Long, Marker> running = markers(RUNNING);
    SortedMap<Long, Marker> names = markers(DELETED);
    names.putAll(running); // A crash can leave both.
    names.put(Metadata.GROUP, new Marker("", Metadata.NAME));
    // A replica whose name is lost must keep what was found about it.
    for (SortedMap<Long, Marker> findings : List.of(damaged, diverged)) {
      findings.keySet().forEach(group -> names.putIfAbsent(group, new Marker("", "g" + group)));
    }
    SortedMap<Long, ReplicaRecord> records = new TreeMap<>();
    names.forEach((group, name) -> {
      Optional<String> divergence =
          Optional.ofNullable(diverged.get(group))
              .map(Marker::text)
              .or(() -> Optional.of("").filter(_ -> name.file().contains(".diverged")));
      records.put(
          group,
          new ReplicaRecord(
              name.text(),
              group != Metadata.GROUP && !running.containsKey(group),
              damageOf(name, Optional.ofNullable(damaged.get(group)).map(Marker::text)),
              divergence.map(Finding::ofMarkerFile)));
    });
    return records;
  }

  private static Optional<Damage> damageOf(Marker name, Optional<String> text) {
    Optional<String> outvoting = text.filter(found -> found.startsWith(OUTVOTED));
    if (outvoting.isPresent() || name.file().contains(".outvoted")) {
      return Optional.of(
          new Damage(
              Damage.Kind.OUTVOTED,
              outvoting.orElse(OUTVOTED + "a majority continues without some of its commands")));
    }
    return text.map(found -> new Damage(Damage.Kind.CORRUPT, found));
  }

  private SortedMap<Long, Marker> markers(String folder) throws IOException {
    SortedMap<Long, Marker> markers = new TreeMap<>();
    for (String file : list(folder)) {
      Matcher name = MARKER.matcher(file);
      if (name.matches() && !file.equals(GUARD)) {
        markers.put(
            Long.valueOf(name.group(1)),
            new Marker(file, readText(root.resolve(folder).resolve(file))));
      }
    }
    return markers;
  }

  private void writeRecords(SortedMap<Long, ReplicaRecord> records) throws IOException {
    Path directory = root.resolve(ReplicaRecords.DIRECTORY);
    disk.deleteAll(directory); // The former release may have run since an interrupted attempt.
    disk.force(root);
    disk.createDirectory(root, ReplicaRecords.DIRECTORY);
    for (Map.Entry<Long, ReplicaRecord> record : records.entrySet()) {
      record.getValue().create(disk, directory.resolve(record.getKey().toString()));
    }
    disk.force(directory);
  }

  private void deleteMarkers() throws IOException {
    disk.force(root); // A killed process may have left the stamp unflushed.
    for (String folder : List.of(DELETED, DAMAGED, DIVERGED)) {
      if (disk.exists(root.resolve(folder))) {
        disk.deleteAll(root.resolve(folder));
      }
    }
    for (String file : list(RUNNING)) {
      if (!file.equals(GUARD)) {
        disk.deleteAll(root.resolve(RUNNING).resolve(file));
      }
    }
  }

  private List<String> list(String folder) throws IOException {
    return disk.exists(root.resolve(folder)) ? disk.list(root.resolve(folder)) : List.of();
  }

  private Optional<String> read(String name) throws IOException {
    Path file = root.resolve(name);
    return disk.exists(file) ? Optional.of(readText(file)) : Optional.empty();
  }

  private String readText(Path file) throws IOException {
    return Bytes.wrap(disk.read(file)).toUtf8();
  }

  private void write(Path directory, String name, String text) throws IOException {
    disk.replace(directory, name, Bytes.utf8(text).toByteArray());
  }
}
