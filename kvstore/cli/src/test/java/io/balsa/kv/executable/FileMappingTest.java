package io.balsa.kv.executable;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FileMappingTest {
  @Test
  void onlyProtectedAndUnchangedPagesOfFilesAreReleased() {
    String mappings =
        """
        5633422d0000-563342770000 r--p 00020000 fe:00 1234                       /opt/balsa/lib/balsa-native
        Rss:                4240 kB
        Anonymous:             0 kB
        AnonHugePages:         0 kB
        Swap:                  0 kB
        563342770000-563345300000 r-xp 004e0000 fe:00 1234                       /opt/balsa/lib/balsa native
        Anonymous:             0 kB
        Swap:                  0 kB
        563345300000-563345310000 r--p 03070000 fe:00 1234                       /opt/balsa/lib/balsa-native
        Anonymous:            64 kB
        Swap:                  0 kB
        563345310000-563345320000 r--p 03080000 fe:00 1234                       /opt/balsa/lib/balsa-native
        Anonymous:             0 kB
        Swap:                  8 kB
        563345320000-563345330000 rw-p 03090000 fe:00 1234                       /opt/balsa/lib/balsa-native
        Anonymous:             0 kB
        Swap:                  0 kB
        7f2280000000-7f2280001000 r--p 00000000 00:00 0
        Anonymous:             0 kB
        7ffd1b3f8000-7ffd1b3fa000 r-xp 00000000 00:00 0                          [vdso]
        Anonymous:             0 kB
        """;
    assertThat(FileMapping.unchanged(mappings.lines().toList()))
        .containsExactly(
            new FileMapping(0x5633422d0000L, 0x4a0000),
            new FileMapping(0x563342770000L, 0x2b90000));
  }
}
