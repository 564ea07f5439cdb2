package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.StorageException;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class LargeStateTest {
  private static final int UNLOADABLE_SIZE = 4_001;

  interface Notes {
    void add(int count, int length);
  }

  /** Keeps all its data in one value of a map, so it fits into a small heap only if the codec also streams nested collections. */
  static final class Notebook implements Notes, Savable<Notebook.State> {
    record State(Map<String, Set<String>> byOwner, @Since(2) int added, @Since(3) int removed) {}

    private Set<String> notes = new HashSet<>();

    @Override
    public void add(int count, int length) {
      for (int i = 0; i < count; i++) {
        notes.add(notes.size() + "n".repeat(length));
      }
    }

    @Override
    public State save() {
      return new State(Map.of("me", Set.copyOf(notes)), 0, 0);
    }

    @Override
    public void load(State saved) {
      notes = Objects.requireNonNull(saved.byOwner().get("me"));
      if (notes.size() == UNLOADABLE_SIZE) {
        throw new IllegalStateException("expected by the test");
      }
    }
  }

  private static LocalReplica filled(int count) {
    LocalReplica replica =
        new LocalReplica(ReplicatedObject.hosting(Notes.class, Notebook::new, Codec.json(), 3), 1);
    replica.client(Notes.class).add(count, 8_000);
    return replica;
  }

  /** Runs with a state of 32 MB in a heap of 56 MiB. */
  static final class SmallHeap {
    private SmallHeap() {}

    public static void main(String[] arguments) throws IOException {
      Path file = Path.of(arguments[0]);
      LocalReplica replica = filled(4_000);
      long digest = replica.stateDigest();
      try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(file))) {
        replica.machine.capture().writeTo(out);
      }
      try (InputStream in = Files.newInputStream(file)) {
        replica.restore(in);
      }
      replica.finalizeVersion(2);
      assertThat(replica.stateDigest()).isEqualTo(digest);

      // If loading the state passes in the trial run, but fails at the real finalization, the
      // former object stays in service.
      replica.machine.rehearseFinalization();
      replica.client(Notes.class).add(1, 1);
      long unloadable = replica.stateDigest();
      replica.finalizeVersion(3);
      assertThat(replica.stateDigest()).isEqualTo(unloadable);

      assertThatThrownBy(() -> replica.client(Notes.class).add(4_000, 8_000))
          .isInstanceOf(OutOfMemoryError.class);
      assertThat(filled(4_000).stateDigest()).as("another group gets the memory").isEqualTo(digest);
      assertThatThrownBy(replica::stateDigest).hasMessageContaining("has stopped");
    }
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void stateMayFillMoreThanHalfOfTheHeap(@TempDir Path dir) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx56m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                SmallHeap.class.getName(),
                dir.resolve("snapshot").toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  @Test
  void failureOfTheDiskIsNotBlamedOnTheState() throws IOException {
    LocalReplica replica = filled(4);
    RuntimeException failure =
        new StorageException.Retryable("expected by the test", new IOException());
    OutputStream full =
        new OutputStream() {
          private int room = 10_000;

          @Override
          public void write(int oneByte) {
            if (room-- <= 0) {
              throw failure;
            }
          }
        };
    assertThatThrownBy(() -> replica.machine.capture().writeTo(new DataOutputStream(full)))
        .isSameAs(failure);

    byte[] snapshot = replica.snapshot();
    assertThatThrownBy(
            () -> replica.restore(failingAfter(Arrays.copyOf(snapshot, 10_000), failure)))
        .isSameAs(failure);
    snapshot[100] = 0;
    assertThatThrownBy(() -> replica.restore(failingAfter(snapshot, failure)))
        .as("a checksum at the end")
        .isSameAs(failure);
  }

  private static InputStream failingAfter(byte[] bytes, RuntimeException failure) {
    return new FilterInputStream(new ByteArrayInputStream(bytes)) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        if (available() == 0) {
          throw failure;
        }
        return super.read(target, offset, length);
      }
    };
  }
}
