package io.balsa.raft.fileset;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;

/** The stream of a snapshot whose files are already unpacked, so that a restore can link them instead of reading the stream. */
public final class LinkableInput extends DataInputStream {
  private final Linker linker;

  /** Creates hard links to durable files. */
  @FunctionalInterface
  public interface Linker {
    /** Links all files into the directory, without flushing it. Returns false, and leaves it empty, if its file system can't. */
    boolean tryLinkInto(Path directory) throws IOException;
  }

  public LinkableInput(InputStream content, Linker linker) {
    super(content);
    this.linker = linker;
  }

  public Linker linker() {
    return linker;
  }
}
