package io.balsa.kv.daemon;

import io.balsa.kv.daemon.discovery.DiscoveryFlags;
import io.balsa.kv.daemon.log.RecentLog;
import io.balsa.kv.daemon.tracing.CallTracing;
import io.balsa.kv.daemon.tracing.TracingSettings;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.CallTracer;
import io.balsa.kv.server.config.ClusterDiscovery;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ProgramFeatures;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.s3.S3ObjectStore;
import java.net.URI;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Provides the configuration file, discovery, Kubernetes, tracing and S3 to the member. Stateless. */
public final class DaemonFeatures implements ProgramFeatures {
  @Override
  public SortedMap<String, Flags.Setting> readConfigFile(
      Path file,
      SortedMap<String, Flags.Setting> beside,
      boolean isEtcd,
      Consumer<String> warnings) {
    SortedMap<String, Flags.Setting> inFile = new TreeMap<>();
    ConfigFile.read(file, warnings).forEach((flag, setting) -> inFile.put(flag.name(), setting));
    return BesideFile.merge(inFile, beside, isEtcd, warnings);
  }

  @Override
  public ClusterDiscovery discovery(Flags flags) {
    return DiscoveryFlags.parse(flags);
  }

  @Override
  public StatefulSetApi statefulSet(String name) {
    return new KubernetesApi(name);
  }

  @Override
  public String recentLog() {
    return RecentLog.ofProcess();
  }

  @Override
  public ObjectStore s3(URI url) {
    try {
      return S3ObjectStore.at(url);
    } catch (InvalidConfigException e) {
      throw new UsageException(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public Supplier<CallTracer> tracing(Flags flags) {
    TracingSettings settings = TracingSettings.of(flags);
    return () -> CallTracing.start(settings);
  }
}
