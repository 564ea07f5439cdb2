package io.balsa.raft.server.stored;

import io.balsa.raft.file.disk.Disk;
import io.balsa.raft.file.format.TwoSlotFile;
import io.balsa.raft.server.divergence.Finding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * What a host must remember of a replica across restarts, and the format of its file. The file has its full size from the start, so
 * that a full disk doesn't prevent a change.
 *
 * @param isDeleted whether a start leaves the replica closed: its group is deleted, or its first data is still being written
 */
public record ReplicaRecord(
    String name, boolean isDeleted, Optional<Damage> damage, Optional<Finding> divergence) {
  /*
   * The numbers of a TwoSlotFile, as bytes:
   *
   *   revision 8 | deleted 1 | name | kind of damage 1 | its text | kind of divergence 1 | its text | zeros
   *
   * A text is its length (2) and its UTF-8. A kind is 0 for none, or else its ordinal plus 1.
   */
  private static final TwoSlotFile.Layout LAYOUT =
      new TwoSlotFile.Layout(0x42414c5341524550L, /* numbers= */ 500, /* slotBytes= */ 4096);

  /** Longer texts are cut. */
  private static final int TEXT_BYTES_MAX = 1800;

  ReplicaRecord(String name, boolean isDeleted) {
    this(name, isDeleted, Optional.empty(), Optional.empty());
  }

  ReplicaRecord with(String newName, boolean isNowDeleted) {
    return new ReplicaRecord(newName, isNowDeleted, damage, divergence);
  }

  ReplicaRecord withDamage(Optional<Damage> found) {
    return new ReplicaRecord(name, isDeleted, found, divergence);
  }

  ReplicaRecord withDivergence(Optional<Finding> found) {
    return new ReplicaRecord(name, isDeleted, damage, found);
  }

  public boolean isOutvoted() {
    return damage.filter(Damage::isOutvoted).isPresent();
  }

  /** Returns the record in a file; empty if neither of its slots is intact. */
  static Optional<ReplicaRecord> read(Disk disk, Path path) {
    ByteBuffer in = ByteBuffer.allocate(LAYOUT.numbers() * Long.BYTES);
    try (TwoSlotFile file = TwoSlotFile.open(disk, path, Disk.Access.READ, LAYOUT)) {
      in.asLongBuffer().put(file.read());
    }
    if (in.getLong() == 0) {
      return Optional.empty();
    }
    boolean isDeleted = in.get() != 0;
    String name = getText(in);
    Optional<Damage.Kind> damage = getKind(in, Damage.Kind.values());
    String damageText = getText(in);
    Optional<Finding.Kind> divergence = getKind(in, Finding.Kind.values());
    String divergenceText = getText(in);
    return Optional.of(
        new ReplicaRecord(
            name,
            isDeleted,
            damage.map(kind -> new Damage(kind, damageText)),
            divergence.map(kind -> new Finding(kind, divergenceText))));
  }

  /** Creates the file atomically. The caller must flush its directory. */
  void create(Disk disk, Path path) throws IOException {
    Path temporary = path.resolveSibling(path.getFileName() + ".tmp");
    try (TwoSlotFile file = TwoSlotFile.open(disk, temporary, Disk.Access.TRUNCATE, LAYOUT)) {
      file.write(encode(1));
      file.write(encode(1));
      file.force();
    }
    disk.rename(temporary, path);
  }

  /** Replaces the record in an existing file durably. Writes both slots in turn, so that a flipped bit can't bring the former back. */
  void overwrite(Disk disk, Path path) {
    try (TwoSlotFile file = TwoSlotFile.open(disk, path, Disk.Access.WRITE, LAYOUT)) {
      long[] numbers = encode(file.read()[0] + 1);
      for (int slot = 0; slot < 2; slot++) {
        file.write(numbers);
        file.force();
      }
    }
  }

  /** Makes the record durable if an {@link #overwrite} has written only one slot. */
  static void flushIfInterrupted(Disk disk, Path path) throws IOException {
    byte[] content = disk.read(path);
    int middle = content.length / 2;
    if (!Arrays.equals(content, 0, middle, content, middle, content.length)) {
      try (Disk.File file = disk.open(path, Disk.Access.WRITE)) {
        file.force();
      }
    }
  }

  private long[] encode(long revision) {
    long[] numbers = new long[LAYOUT.numbers()];
    ByteBuffer out = ByteBuffer.allocate(numbers.length * Long.BYTES);
    out.putLong(revision).put((byte) (isDeleted ? 1 : 0));
    putText(out, name);
    putKind(out, damage.map(Damage::kind));
    putText(out, damage.map(Damage::text).orElse(""));
    putKind(out, divergence.map(Finding::kind));
    putText(out, divergence.map(Finding::text).orElse(""));
    out.rewind().asLongBuffer().get(numbers);
    return numbers;
  }

  @SuppressWarnings("EnumOrdinal") // Both enums say that their order is stored.
  private static void putKind(ByteBuffer out, Optional<? extends Enum<?>> kind) {
    out.put(kind.map(present -> present.ordinal() + 1).orElse(0).byteValue());
  }

  private static <T> Optional<T> getKind(ByteBuffer in, T[] kinds) {
    int number = in.get();
    return number == 0 ? Optional.empty() : Optional.of(kinds[number - 1]);
  }

  private static void putText(ByteBuffer out, String text) {
    ByteBuffer encoded = ByteBuffer.allocate(TEXT_BYTES_MAX);
    var _ =
        StandardCharsets.UTF_8
            .newEncoder()
            .onMalformedInput(CodingErrorAction.REPLACE)
            .encode(CharBuffer.wrap(text), encoded, true);
    out.putChar((char) encoded.position()).put(encoded.flip());
  }

  private static String getText(ByteBuffer in) {
    byte[] encoded = new byte[in.getChar()];
    in.get(encoded);
    return new String(encoded, StandardCharsets.UTF_8);
  }
}
