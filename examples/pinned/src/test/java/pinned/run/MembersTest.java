package pinned.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Looks up the members that the guides name in the modules' {@code api.txt}, which {@code ApiTest} compares with the sources. */
final class MembersTest {
  @Test
  void namedMembersKeepTheirSignatures() throws IOException {
    Set<String> members = new HashSet<>();
    try (Stream<Path> files = Files.walk(Trees.repository(), 3)) {
      for (Path listing : files.filter(file -> file.endsWith("api.txt")).toList()) {
        String type = "";
        for (String line : Files.readAllLines(listing)) {
          if (line.startsWith(" ")) {
            members.add(type + " " + line.strip());
          } else {
            type = line.replaceFirst(":.*", "");
          }
        }
      }
    }
    assertThat(Files.readAllLines(Path.of("src/test/resources/members.txt")))
        .isNotEmpty()
        .filteredOn(member -> !members.contains(member))
        .as("changed or removed; see examples/pinned/README.md")
        .isEmpty();
  }
}
