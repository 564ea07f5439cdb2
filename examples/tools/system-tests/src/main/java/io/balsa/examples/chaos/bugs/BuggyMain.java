package io.balsa.examples.chaos.bugs;

import io.balsa.kv.daemon.BalsaMain;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs the server with a {@link PlantedBug}. The arguments are the bug's name, the repository's root, a directory for compiled
 * patches, and the server's flags.
 */
public final class BuggyMain {
  private BuggyMain() {}

  public static void main(String[] args) throws IOException, ReflectiveOperationException {
    PlantedBug bug = PlantedBug.valueOf(args[0]);
    for (SourcePatch patch : bug.patches()) {
      patch.apply(Path.of(args[1]), Path.of(args[2]));
    }
    int code = BalsaMain.run(List.of(args).subList(3, args.length), bug);
    if (code != 0) {
      System.exit(code);
    }
  }
}
