package io.balsa.kv.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WarmUpTest {
  private static final AtomicBoolean IS_INITIALIZED = new AtomicBoolean();

  @Test
  void classWithoutItsNativeLibraryIsSkipped(@TempDir Path dir) throws IOException {
    List<String> names = List.of(Unlinked.class.getName(), Next.class.getName());
    Path lib = Files.createDirectory(dir.resolve("my programs"));
    Files.write(lib.resolve("balsa.classes"), names);
    Files.writeString(lib.resolve("balsa.directives"), "{match: \"none.*\", inline: \"-none.*\"}");

    WarmUp.run(lib);

    assertThat(IS_INITIALIZED).isTrue();
  }

  static final class Unlinked {
    static final int LIMIT = limit();

    private static native int limit();
  }

  static final class Next {
    static {
      IS_INITIALIZED.set(true);
    }
  }
}
