package io.balsa.kv.simulator.upgrade;

import io.balsa.raft.testkit.zoo.PlantedBug;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A stand-in for the next release, with store version 2: the edits of the sources in {@code next-build.txt}. */
public enum NextBuild {
  /** For the simulator, in which {@code SimMember.release} chooses the version of each start. */
  SIMULATED,
  /** For real processes. */
  REAL;

  public static final int VERSION = 2;

  public PlantedBug edits() {
    try (InputStream in = NextBuild.class.getResourceAsStream("/next-build.txt")) {
      List<PlantedBug.Edit> edits =
          PlantedBug.parseAll(new String(in.readAllBytes(), StandardCharsets.UTF_8), "store")
              .stream()
              .filter(part -> List.of("STORE_VERSION_2", name()).contains(part.name()))
              .flatMap(part -> part.edits().stream())
              .toList();
      return new PlantedBug("NEXT_BUILD", "the next release", "store", edits);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
