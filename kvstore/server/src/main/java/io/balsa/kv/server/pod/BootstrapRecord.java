package io.balsa.kv.server.pod;

import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.StatefulSetApi;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Binds a StatefulSet to one cluster: the first that records its id. Thread-safe; all methods block. */
final class BootstrapRecord {
  private static final Logger log = LoggerFactory.getLogger(BootstrapRecord.class);

  private final StatefulSetApi api;
  private final String name;

  BootstrapRecord(PodNames pods, StatefulSetApi api) {
    this.api = api;
    this.name = StatefulSetApi.recordName(pods.set());
  }

  /**
   * Records this cluster if there is no record.
   *
   * @throws StartupException if another cluster is recorded
   */
  void claim(long cluster) throws IOException {
    Optional<Long> recorded = api.recordedCluster();
    if (recorded.isEmpty()) {
      log.info("recording cluster {} in the ConfigMap {}", Long.toHexString(cluster), name);
      api.recordCluster(cluster);
      recorded = api.recordedCluster();
    }
    requireSame(
        recorded.orElseThrow(() -> new IOException("the ConfigMap " + name + " was deleted again")),
        cluster);
  }

  void requireSame(long recorded, long ofVolume) {
    if (recorded != ofVolume) {
      throw new StartupException(
          ("this pod's volume belongs to cluster %s, but the ConfigMap %s records cluster %s. To keep this volume's data, scale to 0, delete"
                  + " the ConfigMap and the claims of the recorded cluster, and scale up. To give it up instead, delete its claim and the pod")
              .formatted(Long.toHexString(ofVolume), name, Long.toHexString(recorded)));
    }
  }

  /** Explains why a pod without data doesn't start the recorded cluster again. */
  String describeLoss(long recorded) {
    return ("the ConfigMap %1$s records cluster %2$s, but no majority of its members responds. Check the other pods and their volumes. If"
            + " the data is lost, restore a backup. To begin with an empty store instead, delete all volume claims and pods, and then the ConfigMap %1$s")
        .formatted(name, Long.toHexString(recorded));
  }
}
