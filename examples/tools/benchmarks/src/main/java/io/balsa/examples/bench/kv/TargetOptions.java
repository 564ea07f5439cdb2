package io.balsa.examples.bench.kv;

import io.balsa.examples.bench.report.Report;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.Programs;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The option {@code --target}, which selects the systems to measure. */
public final class TargetOptions {
  @Option(
      names = "--target",
      paramLabel = "T",
      description = "balsa or etcd; may be repeated (default: balsa, and etcd if installed).")
  private List<String> targets = new ArrayList<>();

  /** Returns the selected targets. The default is Balsa, and also etcd if etcd is installed. */
  public List<String> chosen(Report report) {
    if (!List.of(Subject.BALSA, Subject.ETCD).containsAll(targets)) {
      throw new HarnessException("--target must be balsa or etcd");
    }
    if (!targets.isEmpty()) {
      return targets;
    }
    if (Programs.onPath(Subject.ETCD).isPresent()) {
      return List.of(Subject.BALSA, Subject.ETCD);
    }
    report.say(
        "etcd isn't installed (Debian package: etcd-server): measuring only Balsa, without ratios");
    return List.of(Subject.BALSA);
  }
}
