package io.balsa.kv.server.pod;

import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.config.StatefulSetApi.Recorded;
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
   * @param replacesLost whether it may also replace a cluster that is marked as lost
   * @throws StartupException if the record says something else
   */
  void claim(long cluster, boolean replacesLost) throws IOException {
    Optional<Recorded> recorded = api.readRecord();
    if (recorded.isEmpty() || (replacesLost && recorded.get().cluster().isEmpty())) {
      log.info("recording cluster {} in the ConfigMap {}", Long.toHexString(cluster), name);
      api.writeRecord(recorded, cluster);
      recorded = api.readRecord();
    }
    Optional<Long> owner =
        recorded
            .orElseThrow(() -> new IOException("the ConfigMap " + name + " was deleted again"))
            .cluster();
    if (owner.isEmpty()) {
      throw new StartupException(
          "%s. If this volume's cluster isn't lost after all, set cluster-id to %x in the ConfigMap. If it was forced before, do so too, and start it once without that flag"
              .formatted(describeMark(), cluster));
    }
    requireSame(owner.get(), cluster);
  }

  /** Returns whether the ConfigMap exists and holds a cluster's id, instead of saying that the cluster is lost. */
  boolean namesCluster() throws IOException {
    return api.readRecord().flatMap(Recorded::cluster).isPresent();
  }

  void requireSame(long recorded, long ofVolume) {
    if (recorded != ofVolume) {
      throw new StartupException(
          ("this pod's volume belongs to cluster %1$x, but the ConfigMap %2$s records cluster %3$x. To keep this volume's data, scale to 0, set"
                  + " cluster-id to %1$x in the ConfigMap, delete the claims of the other cluster, and scale up. To give it up instead, delete its claim and the pod")
              .formatted(ofVolume, name, recorded));
    }
  }

  /** Returns the error for a cluster that the record marks as lost: only a restore or a recovery can start. */
  String describeMark() {
    return "the ConfigMap %s says that the cluster is lost. Replace the cluster with backup.restore, or with --force-new-cluster on one surviving volume"
        .formatted(name);
  }

  /** Explains why a pod without data doesn't start the recorded cluster again. */
  String describeLoss(long recorded) {
    return ("the ConfigMap %1$s records cluster %2$s, but no majority of its members responds. Check the other pods and their volumes, and keep"
            + " all claims: a silent pod may have the only copy. Only if you have seen that the data is lost, restore a backup")
        .formatted(name, Long.toHexString(recorded));
  }
}
