package io.balsa.examples.etcdtests;

import java.util.List;
import java.util.Locale;

/** A package of etcd's tests. */
enum Suite {
  COMMON("common", "-tags=e2e"),
  E2E("e2e"),
  CLIENTV3("integration/clientv3"),
  CONCURRENCY("integration/clientv3/concurrency"),
  CONNECTIVITY("integration/clientv3/connectivity"),
  LEASE("integration/clientv3/lease"),
  WATCH("integration/clientv3/watch");

  private final String path;
  private final List<String> buildFlags;

  Suite(String path, String... buildFlags) {
    this.path = path;
    this.buildFlags = List.of(buildFlags);
  }

  /** Returns the last part of the package's path. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the package's path in etcd's module. */
  String path() {
    return path;
  }

  List<String> buildFlags() {
    return buildFlags;
  }

  /** Returns whether the tests start their members through {@link ClusterPackage}. */
  boolean isIntegration() {
    return path.startsWith("integration/");
  }
}
