package io.balsa.raft.spi;

import io.balsa.raft.fileset.FilePacker;
import io.balsa.raft.fileset.FileTable;
import io.balsa.raft.fileset.FileTable.Part;
import io.balsa.raft.fileset.FileUnpacker;
import io.balsa.raft.fileset.LinkableInput;
import io.balsa.raft.model.StorageException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A snapshot that consists of a directory's files. Implements {@link Snapshot#ofFiles} and {@link Snapshot#restoreFiles}. */
final class FileSet implements Snapshot {
  private final Path directory;
  private final FileTable table;
  private final FilePacker content;

  FileSet(Path directory, Consumer<Path> verifier) {
    this.directory = directory;
    this.table = list(directory);
    this.content =
        new FilePacker(
            table,
            (part, isRevisit) -> {
              Path file = directory.resolve(part.name());
              if (!isRevisit) {
                verifier.accept(file);
              }
              return Files.newInputStream(file);
            });
  }

  private static FileTable list(Path directory) {
    List<Part> parts = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (!FileTable.NAME.matcher(name).matches() || Files.isDirectory(file)) {
          throw new IllegalArgumentException(
              file + " must be a file whose name matches " + FileTable.NAME);
        }
        parts.add(new Part(name, Files.size(file)));
      }
      return new FileTable(parts);
    } catch (IOException e) {
      throw StorageException.ofRepeatable("can't list the snapshot in " + directory, e);
    }
  }

  @Override
  public long sizeBytes() {
    return table.streamBytes();
  }

  @Override
  public void writeTo(DataOutputStream sink) throws IOException {
    try (InputStream in = content.open()) {
      in.transferTo(sink);
    }
  }

  @Override
  public Optional<InputStream> open() {
    return Optional.of(content.open());
  }

  @Override
  public void close() {
    try {
      for (Part part : table.parts()) {
        Files.deleteIfExists(directory.resolve(part.name()));
      }
      Files.deleteIfExists(directory);
    } catch (IOException e) {
      throw new StorageException("can't delete the snapshot in " + directory, e);
    }
  }

  static void restore(DataInputStream source, Path target) throws IOException {
    boolean isLinked =
        source instanceof LinkableInput stored && stored.linker().tryLinkInto(target);
    if (!isLinked) {
      FileTable copied =
          FileUnpacker.unpackAll(source, part -> create(target.resolve(part.name())));
      for (Part part : copied.parts()) {
        force(target.resolve(part.name()));
      }
    }
    force(target);
  }

  private static OutputStream create(Path file) throws IOException {
    return Channels.newOutputStream(
        PrivateFiles.open(file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)));
  }

  private static void force(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
