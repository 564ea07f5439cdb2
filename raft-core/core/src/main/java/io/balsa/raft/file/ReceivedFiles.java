package io.balsa.raft.file;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.FileStreams;
import io.balsa.raft.fileset.FilePacker;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.fileset.FileTable.Part;
import io.balsa.raft.fileset.LinkableInput;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.SnapshotMeta;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The directory in which {@link FileSnapshotStore} unpacks one group's snapshots of files (decision 64). Used by one thread at a time. */
final class ReceivedFiles {
  /*
   *   0.files/incoming/000012.sst_4096   a file of the running or interrupted transfer, named with its final size
   *   0.files/731/000012.sst_4096        a file of the complete snapshot that ends at index 731
   *
   * A complete snapshot counts only once 0.snapshot holds its manifest: the FileTable, and the checksum of each file.
   *
   * A resumed transfer writes over the files of the interrupted one, so that both together need the room of one snapshot. Files with
   * equal names and sizes are nearly always equal. If they aren't, the result is still right, because every byte is written again.
   *
   * A state machine links only files that have durably left "incoming", so no transfer ever writes to a file of a state.
   */
  private static final String INCOMING = "incoming";

  private final Disk disk;
  private final Path root;
  private final Path incoming;

  ReceivedFiles(Disk disk, Path root) {
    this.disk = disk;
    this.root = root;
    this.incoming = root.resolve(INCOMING);
  }

  Path root() {
    return root;
  }

  private static String nameOf(Part part) {
    return part.name() + "_" + part.size();
  }

  private Path directoryOf(SnapshotMeta meta) {
    return root.resolve(Long.toString(meta.index()));
  }

  /**
   * Prepares the directory for a new transfer. Deletes the files of an interrupted transfer that aren't part of the new snapshot,
   * and returns the remaining files as a partial snapshot.
   */
  FilePacker begin(FileTable table) throws IOException {
    disk.createDirectories(incoming);
    Set<String> stale = new TreeSet<>(disk.list(incoming));
    List<Part> kept = new ArrayList<>();
    for (Part part : table.parts()) {
      String name = nameOf(part);
      Optional<Disk.Stat> file = disk.stat(incoming.resolve(name));
      if (file.isPresent() && file.get().sizeBytes() <= part.size()) {
        stale.remove(name);
        kept.add(new Part(name, file.get().sizeBytes()));
      }
    }
    for (String name : stale) {
      disk.delete(incoming.resolve(name));
    }
    return new FilePacker(
        table, kept, Map.of(), (part, isRevisit) -> read(incoming.resolve(part.name())));
  }

  OutputStream write(Part part) throws IOException {
    return FileStreams.output(disk.open(incoming.resolve(nameOf(part)), Disk.Access.CREATE));
  }

  private InputStream read(Path file) throws IOException {
    return FileStreams.input(disk.open(file, Disk.Access.READ));
  }

  /** Flushes complete files. May run beside the writes of other files. */
  void flush(List<Part> parts) throws IOException {
    for (Part part : parts) {
      try (Disk.File file = disk.open(incoming.resolve(nameOf(part)), Disk.Access.WRITE)) {
        file.force();
      }
    }
  }

  /** Makes the files durable under their final names, and returns the manifest. */
  Bytes complete(SnapshotMeta meta, FileTable table, List<Integer> checksums) throws IOException {
    flush(table.parts());
    disk.force(incoming);
    disk.rename(incoming, directoryOf(meta));
    disk.force(root);
    ByteBuffer manifest =
        ByteBuffer.allocate(table.encodedBytes() + checksums.size() * Integer.BYTES)
            .put(table.encode());
    checksums.forEach(manifest::putInt);
    return Bytes.wrap(manifest.array());
  }

  /** Opens a complete snapshot. Checks the sizes of its files now, and their checksums only if they are read. */
  LinkableInput open(SnapshotMeta meta, DataInputStream manifest) throws IOException {
    Path directory = directoryOf(meta);
    FileTable table = FileTable.read(manifest);
    Map<Part, Integer> checksums = new HashMap<>();
    for (Part part : table.parts()) {
      checksums.put(part, manifest.readInt());
      Path file = directory.resolve(nameOf(part));
      if (disk.stat(file).filter(found -> found.sizeBytes() == part.size()).isEmpty()) {
        throw new DataCorruptionException(
            file + " is missing, or doesn't have " + part.size() + " bytes");
      }
    }
    FilePacker content =
        new FilePacker(
            table,
            table.parts(),
            checksums,
            (part, isRevisit) -> read(directory.resolve(nameOf(part))));
    return new LinkableInput(content.open(), target -> tryLink(table, directory, target));
  }

  private boolean tryLink(FileTable table, Path source, Path target) throws IOException {
    List<Path> links = new ArrayList<>();
    for (Part part : table.parts()) {
      Path link = target.resolve(part.name());
      if (!disk.tryLink(source.resolve(nameOf(part)), link)) {
        for (Path created : links) {
          disk.delete(created);
        }
        return false;
      }
      links.add(link);
    }
    return true;
  }

  /** Deletes all files except those of the committed snapshot and, on request, those of an interrupted transfer. */
  void sweep(Optional<SnapshotMeta> committed, boolean keepsIncoming) throws IOException {
    Path needed = committed.map(this::directoryOf).orElse(null);
    for (String name : disk.list(root)) {
      if (!root.resolve(name).equals(needed) && !(keepsIncoming && name.equals(INCOMING))) {
        disk.deleteAll(root.resolve(name));
      }
    }
    if (disk.list(root).isEmpty()) {
      disk.deleteAll(root);
    }
  }
}
