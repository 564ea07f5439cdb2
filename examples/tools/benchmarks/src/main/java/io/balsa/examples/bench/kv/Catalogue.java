package io.balsa.examples.bench.kv;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The workloads in execution order. Reads run first, while the store is small. */
final class Catalogue {
  private static final int VALUE = 256;
  private static final int LARGE_VALUE = 4096;
  private static final int LEASE_SECONDS = 600;

  private final Keys read = new Keys(1, 10_000);
  private final Keys written = new Keys(2, 100_000);
  private final Keys deleted = new Keys(3, 200_000);
  private final Keys listed = new Keys(4, 100_000);
  private final ByteString value = Keys.value(VALUE);
  private final List<Workload> workloads = new ArrayList<>();

  private Catalogue() {
    for (int clients : new int[] {1, 8, 64, 256, 1000}) {
      add("range", clients, VALUE, read, n -> Request.range(read.any(), false));
      add("range-serializable", clients, VALUE, read, n -> Request.range(read.any(), true));
      put(clients, value);
    }
    put(64, Keys.value(LARGE_VALUE));
    put(256, Keys.value(LARGE_VALUE));
    add("mixed-90-10", 256, VALUE, read, this::mixed);
    for (int clients : new int[] {64, 256}) {
      add(
          "txn-compare-put",
          clients,
          VALUE,
          null,
          n -> Request.compareAndPut(written.any(), value));
    }
    add("delete", 256, 1, deleted, n -> n < deleted.space() ? Request.delete(deleted.at(n)) : null);
    add("lease-grant", 64, 0, null, n -> Request.grant(LEASE_SECONDS));
    for (int watchers : new int[] {100, 1_000, 10_000}) {
      workloads.add(new WatchWorkload(watchers, VALUE));
    }
    list("range-10k", 1, 10_000, 0);
    list("range-10k", 8, 10_000, 0);
    list("range-100k", 1, 100_000, 0);
    list("range-100k", 4, 100_000, 0);
    // Like the lists of Kubernetes: the first page of a range, and the count of all its keys.
    list("page-500", 8, 100_000, 500);
  }

  static List<Workload> all() {
    return new Catalogue().workloads;
  }

  /** Returns a request of the mixed workload: each tenth is a put, and the others are linearizable reads. */
  private Request<?> mixed(long number) {
    return number % 10 == 0 ? Request.put(read.any(), value) : Request.range(read.any(), false);
  }

  private void put(int clients, ByteString bytes) {
    add("put", clients, bytes.size(), null, n -> Request.put(written.any(), bytes));
  }

  private void list(String name, int clients, int keys, int limit) {
    add(name, clients, VALUE, listed, n -> Request.range(listed.at(0), listed.at(keys), limit));
  }

  private void add(
      String name, int clients, int valueBytes, @Nullable Keys stored, RequestSource requests) {
    workloads.add(new CallWorkload(name, clients, valueBytes, stored, requests));
  }
}
