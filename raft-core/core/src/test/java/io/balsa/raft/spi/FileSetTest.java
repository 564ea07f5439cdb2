package io.balsa.raft.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileSetTest {
  private @TempDir Path dir;

  @Test
  void streamSkipsToEveryOffset() throws IOException {
    Snapshot snapshot = capture();
    byte[] all = bytesOf(snapshot);
    assertThat(snapshot.sizeBytes()).isEqualTo(all.length);
    for (int offset = 0; offset <= all.length; offset++) {
      try (InputStream in = snapshot.open().orElseThrow()) {
        in.skipNBytes(offset);
        assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(all, offset, all.length));
      }
    }
  }

  @Test
  void damagedVersionDigitIsNotAnotherVersion() throws IOException {
    byte[] damaged = bytesOf(capture());
    damaged[Long.BYTES - 1]++;
    assertThatIOException().isThrownBy(() -> restore(damaged)).withMessageContaining("damaged");
  }

  @Test
  void everyDamagedByteAndEveryTruncationIsRefused() throws IOException {
    byte[] all = bytesOf(capture());
    assertThat(restore(all).resolve("a")).hasContent("text");
    for (int offset = 0; offset < all.length; offset++) {
      byte[] truncated = Arrays.copyOf(all, offset);
      byte[] damaged = all.clone();
      damaged[offset] ^= 2;
      assertThatIOException().as("byte %d", offset).isThrownBy(() -> restore(damaged));
      assertThatIOException().isThrownBy(() -> restore(truncated));
    }
  }

  @Test
  void nameOutsideTheDirectoryIsRefused() throws IOException {
    for (String name : List.of("../outside", dir + "/outside", "..", "", "a\\b")) {
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      DataOutputStream out = new DataOutputStream(bytes);
      out.write(bytesOf(capture()), 0, 12);
      out.writeUTF(name);
      out.writeLong(0);
      assertThatIOException()
          .isThrownBy(() -> restore(bytes.toByteArray()))
          .withMessageContaining("invalid file name");
    }
    assertThat(dir.resolve("outside")).doesNotExist();
  }

  private Snapshot capture() throws IOException {
    Path files = Files.createTempDirectory(dir, "capture");
    Files.writeString(files.resolve("a"), "text");
    Files.writeString(files.resolve("e"), "");
    return Snapshot.ofFiles(files);
  }

  private static byte[] bytesOf(Snapshot snapshot) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    snapshot.writeTo(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  private Path restore(byte[] bytes) throws IOException {
    Path target = Files.createTempDirectory(dir, "restored");
    Snapshot.restoreFiles(new DataInputStream(new ByteArrayInputStream(bytes)), target);
    return target;
  }
}
