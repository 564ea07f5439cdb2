package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import io.balsa.raft.archive.ObjectStore;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The features that {@code balsa-kv-cli} provides as a service, so that applications with an embedded member needn't have
 * their libraries. All methods throw a {@link UsageException} for an invalid setting.
 */
public interface ProgramFeatures {
  /**
   * Returns the settings of a configuration file, and those of the flags and variables beside it that apply.
   *
   * @param isEtcd whether the program was called by the name {@code etcd}
   */
  SortedMap<String, Flags.Setting> readConfigFile(
      Path file,
      SortedMap<String, Flags.Setting> beside,
      boolean isEtcd,
      Consumer<String> warnings);

  ClusterDiscovery discovery(Flags flags);

  /** Returns a StatefulSet in the namespace of this pod, without connecting yet. */
  StatefulSetApi statefulSet(String name);

  /** Returns a function that starts the tracer. */
  Supplier<CallTracer> tracing(Flags flags);

  /** Returns the objects below an {@code s3://} URL, without connecting yet. */
  ObjectStore s3(URI url);

  /** Returns the latest lines of the log for a bug report, or throws an IllegalStateException that says why not. */
  String recentLog();

  static Optional<ProgramFeatures> find() {
    return ServiceLoader.load(ProgramFeatures.class, ProgramFeatures.class.getClassLoader())
        .findFirst();
  }

  /** Returns the features, or refuses the flag that needs them if they aren't on the class path. */
  static ProgramFeatures neededBy(String flag) {
    String refusal =
        "--%s belongs to the program balsa: remove it, or depend on io.balsa:balsa-kv-cli";
    return find().orElseThrow(() -> new UsageException(refusal.formatted(flag)));
  }
}
