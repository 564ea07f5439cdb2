package io.balsa.kv.ctl.cluster;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.proto.AlarmRequest;
import io.balsa.kv.server.config.GoDuration;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Whether a member serves requests.
 *
 * @param took the duration of a read that needs a majority of the members
 * @param error empty if the member is healthy
 */
record HealthCheck(String url, Duration took, String error) {

  /**
   * Connects to a member, and returns a function that checks its health. A first read, which the member serves alone, loads the
   * classes for requests: otherwise, the measured time would be mostly that of this JVM.
   */
  static Supplier<HealthCheck> prepare(Client client, String url) {
    long start = System.nanoTime();
    try {
      StoreClient member = client.storeAt(url);
      read(member, true);
      return () -> check(url, member);
    } catch (StatusRuntimeException e) {
      HealthCheck failed = failed(url, start, e);
      return () -> failed;
    }
  }

  private static HealthCheck check(String url, StoreClient member) {
    long start = System.nanoTime();
    try {
      read(member, false);
      Duration took = Duration.ofNanos(System.nanoTime() - start);
      String alarms =
          member.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList().stream()
              .map(alarm -> alarm.getAlarm() + " ")
              .collect(Collectors.joining());
      return new HealthCheck(url, took, alarms.isEmpty() ? "" : "Active Alarm(s): " + alarms);
    } catch (StatusRuntimeException e) {
      return failed(url, start, e);
    }
  }

  private static HealthCheck failed(String url, long startNanos, StatusRuntimeException failure) {
    return new HealthCheck(
        url,
        Duration.ofNanos(System.nanoTime() - startNanos),
        CallFailure.describe(failure.getStatus()));
  }

  private static void read(StoreClient member, boolean isSerializable) {
    try {
      var _ =
          member.kv().range(KeySpan.of("health").range().setSerializable(isSerializable).build());
    } catch (StatusRuntimeException e) {
      if (StoreErrors.is(e, KvError.TOO_MANY_REQUESTS)) {
        var _ = member.members(); // Also needs a majority, but has no rate limit.
      } else if (e.getStatus().getCode() != Status.Code.PERMISSION_DENIED) {
        throw e; // The member has checked the permission against the latest users and roles.
      }
    }
  }

  boolean isHealthy() {
    return error.isEmpty();
  }

  private String tookText() {
    return GoDuration.format(took);
  }

  static void print(List<HealthCheck> results, Client client) {
    Printer printer = client.printer();
    if (printer.format() == Printer.Format.simple) {
      for (HealthCheck result : results) {
        if (result.isHealthy()) {
          printer.line(
              "%s is healthy: successfully committed proposal: took = %s"
                  .formatted(result.url, result.tookText()));
        } else {
          client
              .err()
              .printf("%s is unhealthy: failed to commit proposal: %s%n", result.url, result.error);
        }
      }
      return;
    }
    printer.print(
        new TextTable(
            List.of("endpoint", "health", "took", "error"),
            results.stream()
                .map(result ->
                    List.of(
                        result.url,
                        Boolean.toString(result.isHealthy()),
                        result.tookText(),
                        result.error))
                .toList()),
        text ->
            results.forEach(result -> {
              text.text("Endpoint", result.url);
              text.value("Health", result.isHealthy());
              text.value("Took", result.tookText());
              text.value("Error", result.error);
              text.emptyLine();
            }),
        results.stream().map(HealthCheck::json).toList());
  }

  private Map<String, Object> json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("endpoint", url);
    json.put("health", isHealthy());
    json.put("took", tookText());
    if (!isHealthy()) {
      json.put("error", error);
    }
    return json;
  }
}
