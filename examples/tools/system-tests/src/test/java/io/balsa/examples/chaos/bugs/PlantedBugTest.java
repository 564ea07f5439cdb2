package io.balsa.examples.chaos.bugs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The edits of planted bugs keep up with the sources. */
final class PlantedBugTest {
  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  void everyPatchApplies(PlantedBug bug) throws IOException {
    for (SourcePatch patch : bug.patches()) {
      assertThat(patch.editedSource(Path.of("../../.."))).isNotEmpty();
    }
  }
}
