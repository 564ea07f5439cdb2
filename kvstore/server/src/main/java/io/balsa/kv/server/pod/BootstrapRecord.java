package io.balsa.kv.server.pod;

import com.google.common.collect.Sets;
import io.balsa.kv.members.PodNames;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.config.StatefulSetApi.Cluster;
import io.balsa.kv.server.config.StatefulSetApi.Content;
import io.balsa.kv.server.config.StatefulSetApi.Lost;
import io.balsa.kv.server.config.StatefulSetApi.Recorded;
import io.balsa.kv.server.config.StatefulSetApi.Unfounded;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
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
   * Records this cluster if none is recorded.
   *
   * @param replacesLost whether it may also replace a cluster that is marked as lost
   * @throws StartupException if the record says something else
   */
  void claim(long cluster, boolean replacesLost) throws IOException {
    while (true) {
      Optional<Recorded> recorded = api.readRecord();
      Content content = contentOf(recorded);
      if (content instanceof Cluster owner) {
        if (owner.replaces(cluster)) {
          throw replaced();
        }
        requireSame(owner.id(), cluster);
        return;
      } else if (content instanceof Lost && !replacesLost) {
        throw new StartupException(
            "%s. If this volume's cluster isn't lost after all, set cluster-id to %x in the ConfigMap. If it was forced before, do so too, and start it once without that flag"
                .formatted(describeMark(), cluster));
      }
      log.info("recording cluster {} in the ConfigMap {}", Long.toHexString(cluster), name);
      api.writeRecord(recorded, new Cluster(cluster, content instanceof Lost));
    }
  }

  Content read() throws IOException {
    return contentOf(api.readRecord());
  }

  private static Content contentOf(Optional<Recorded> recorded) {
    return recorded.map(Recorded::content).orElse(new Unfounded(Set.of()));
  }

  /** Returns whether the ConfigMap exists and holds a cluster's id. */
  boolean namesCluster() throws IOException {
    return read() instanceof Cluster;
  }

  /** Returns whether the recorded cluster was restored in place of others, and isn't this one. */
  boolean hasReplaced(long cluster) throws IOException {
    return read() instanceof Cluster recorded && recorded.replaces(cluster);
  }

  /** Tries to record that this pod has no data. Changes nothing once a cluster has started. */
  void reportEmpty(int ordinal) throws IOException {
    Optional<Recorded> recorded = api.readRecord();
    if (contentOf(recorded) instanceof Unfounded(Set<Integer> empty)) {
      api.writeRecord(recorded, new Unfounded(Sets.union(empty, Set.of(ordinal))));
    }
  }

  static StartupException replaced() {
    return new StartupException(
        "a restore has replaced this member's cluster. The next start sets its data aside, and joins the new cluster");
  }

  void requireSame(long recorded, long ofVolume) {
    if (recorded != ofVolume) {
      throw new StartupException(
          ("this pod's volume belongs to cluster %1$x, but the ConfigMap %2$s records cluster %3$x. Check that the right volume is bound. To replace"
                  + " the recorded cluster with this volume's data, restore from this pod (docs/store/helm.md#restoring). To give the data up instead, delete"
                  + " its claim and the pod while the recorded cluster serves")
              .formatted(ofVolume, name, recorded));
    }
  }

  /** Returns the error for a cluster that the record marks as lost: only a restore or a recovery can start. */
  String describeMark() {
    return "the ConfigMap %s says that the cluster is lost. Replace it by setting backup.restore (docs/store/helm.md#restoring)"
        .formatted(name);
  }

  /** Explains why a pod without data doesn't start the recorded cluster again. */
  String describeLoss(long recorded) {
    return ("the ConfigMap %1$s records cluster %2$s, but no majority of its members responds. Check the other pods and their volumes, and keep"
            + " all claims: a silent pod may have the only copy. Only if you have seen that the data is lost, restore a backup or a surviving pod")
        .formatted(name, Long.toHexString(recorded));
  }
}
