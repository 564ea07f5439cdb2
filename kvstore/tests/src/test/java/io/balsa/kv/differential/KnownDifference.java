package io.balsa.kv.differential;

import io.grpc.Status;
import java.util.Arrays;
import java.util.Optional;

/** The intended differences from etcd 3.7, each with a narrow matcher and a reason. */
enum KnownDifference {
  /** Balsa returns them in key order on every member. */
  SORT_TIES(
      "when etcd sorts more than twelve keys, keys with equal sort values have no defined order, because Go's sort isn't stable",
      (operation, etcd, balsa) ->
          etcd.isOk()
              && balsa.isOk()
              && operation.request().toString().contains("sort_target")
              && SortTies.differOnlyInOrder(etcd.body(), balsa.body())),

  /** The status code is the same; only the text of the gRPC library differs. */
  LARGE_MESSAGE(
      "if a message exceeds gRPC's size limit, the error text comes from Java's gRPC library instead of Go's",
      (operation, etcd, balsa) ->
          etcd.code() == Status.Code.RESOURCE_EXHAUSTED
              && balsa.code() == Status.Code.RESOURCE_EXHAUSTED
              && etcd.text().startsWith("grpc: received message larger than max (")
              && balsa.text().startsWith("gRPC message exceeds maximum size ")),

  /** Counted by {@link ServerPair}, which then opens new streams, because etcd's next ids would differ. */
  WATCH_ID_AFTER_COMPACTION(
      "the id of a watch that was cancelled by compaction can be reused, as after any other cancellation; in etcd it stays in use"
          + " until the stream ends",
      (operation, etcd, balsa) -> false);

  /** Returns whether the difference between two responses is the intended one. */
  @FunctionalInterface
  interface Matcher {
    boolean matches(Operation operation, CallResult etcd, CallResult balsa);
  }

  private final String reason;
  private final Matcher matcher;

  KnownDifference(String reason, Matcher matcher) {
    this.reason = reason;
    this.matcher = matcher;
  }

  String reason() {
    return reason;
  }

  static Optional<KnownDifference> find(Operation operation, CallResult etcd, CallResult balsa) {
    return Arrays.stream(values())
        .filter(difference -> difference.matcher.matches(operation, etcd, balsa))
        .findFirst();
  }
}
