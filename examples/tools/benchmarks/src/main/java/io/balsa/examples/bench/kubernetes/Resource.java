package io.balsa.examples.bench.kubernetes;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Locale;

/** The resources that most objects and calls belong to, with the size of a typical object. */
enum Resource {
  NODE("minions", 8_000, true),
  LEASE("leases/kube-node-lease", 450, true),
  POD("pods", 5_000, true),
  /** API servers don't cache events, so they neither list nor watch them at their start. */
  EVENT("events", 800, false);

  /** Further resources that API servers watch. They have no objects in the benchmark. */
  static final List<String> OTHERS =
      List.of(
          "apiregistration.k8s.io/apiservices",
          "apiextensions.k8s.io/customresourcedefinitions",
          "clusterrolebindings",
          "clusterroles",
          "configmaps",
          "controllerrevisions",
          "cronjobs",
          "csidrivers",
          "csinodes",
          "daemonsets",
          "deployments",
          "endpointslices",
          "horizontalpodautoscalers",
          "ingress",
          "jobs",
          "limitranges",
          "mutatingwebhookconfigurations",
          "namespaces",
          "networkpolicies",
          "persistentvolumeclaims",
          "persistentvolumes",
          "poddisruptionbudgets",
          "priorityclasses",
          "replicasets",
          "resourcequotas",
          "rolebindings",
          "roles",
          "secrets",
          "serviceaccounts",
          "services/specs",
          "statefulsets",
          "storageclasses",
          "validatingwebhookconfigurations",
          "volumeattachments");

  private static final int NAMESPACES = 50;
  private static final int INDEX_DIGITS = 7;

  final int bytes;
  final boolean isCached;
  private final ByteString prefix;
  private final String namePrefix;

  Resource(String folder, int bytes, boolean isCached) {
    this.prefix = prefix(folder);
    this.namePrefix = name().toLowerCase(Locale.ROOT) + "-";
    this.bytes = bytes;
    this.isCached = isCached;
  }

  /** Returns the common prefix of all keys of a resource. */
  static ByteString prefix(String folder) {
    return ByteString.copyFromUtf8("/registry/" + folder + "/");
  }

  ByteString prefix() {
    return prefix;
  }

  private String namespace(int index) {
    return this == NODE || this == LEASE ? "" : "team-" + index % NAMESPACES;
  }

  private String name(int index) {
    String digits = Integer.toString(index);
    return namePrefix + "0".repeat(Math.max(0, INDEX_DIGITS - digits.length())) + digits;
  }

  ByteString key(int index) {
    String namespace = namespace(index);
    String path = namespace.isEmpty() ? name(index) : namespace + "/" + name(index);
    return prefix().concat(ByteString.copyFromUtf8(path));
  }
}
