package io.balsa.kv.differential;

import io.balsa.kv.call.Rpc;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/** The intended differences from etcd 3.7, each with a narrow matcher and a reason. */
enum KnownDifference {
  /** Balsa returns keys with equal sort values in key order, on every member. */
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

  /** The code, the HTTP status and the form of the error are the same. */
  INVALID_JSON_TEXT(
      "the error for invalid JSON has another text",
      (operation, etcd, balsa) ->
          isInvalidJson(operation, balsa)
              && etcd.code() == balsa.code()
              && etcd.text()
                  .matches(
                      "(?s)(proto:|invalid character|invalid escape sequence|unexpected EOF).*")
              && Stream.of(etcd, balsa)
                  .allMatch(error -> error.text().endsWith("(HTTP 400 [code, message])"))),

  /** Balsa fails a malformed lease renewal, so that the client doesn't mistake it for a success. */
  INVALID_JSON_RENEWAL(
      "a renewal in invalid JSON fails with status 400; etcd responds with status 200 and an empty body",
      (operation, etcd, balsa) ->
          operation.call() == Rpc.LEASE_KEEP_ALIVE
              && isInvalidJson(operation, balsa)
              && etcd.text().equals(JsonTransport.EMPTY_RESPONSE)),

  /** etcd accepts text after a quoted number because of a bug in Go's protobuf library before 1.36.12. */
  TEXT_AFTER_NUMBER(
      "a quoted number that is followed by other text is refused; etcd reads `\"1,000\"` as 1",
      (operation, etcd, balsa) ->
          isInvalidJson(operation, balsa)
              && balsa.text().contains("must be an integer")
              && operation.spelling().fault() == Spelling.Fault.SYNTAX
              && operation
                  .jsonText()
                  .matches("(?s).*:\\s*\"(\\\\u00..|[-\\d])[-+.\\deE]*[ ,:;'{}\\[\\]].*")),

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

  private static boolean isInvalidJson(Operation operation, CallResult balsa) {
    return operation.spelling().fault() != Spelling.Fault.NONE
        && balsa.code() == Status.Code.INVALID_ARGUMENT
        && balsa.text().startsWith("invalid JSON: ");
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
