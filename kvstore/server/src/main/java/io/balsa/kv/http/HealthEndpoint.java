package io.balsa.kv.http;

import com.google.gson.JsonObject;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.AlarmType;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Serves {@code /health} as etcd does: checks that the member serves clients, that no alarm is active, that there is
 * a leader, and that a read succeeds. With {@code serializable=true}, it doesn't require a leader.
 */
public final class HealthEndpoint implements HttpHandler {
  private final HealthSource member;
  private final Consumer<Boolean> onCheck;

  /** @param onCheck is told for each request whether the member is healthy */
  public HealthEndpoint(HealthSource member, Consumer<Boolean> onCheck) {
    this.member = member;
    this.onCheck = onCheck;
  }

  @Override
  public void handle(HttpExchange exchange) {
    List<String> excluded = exchange.parameters().getOrDefault("exclude", List.of());
    boolean serializable =
        exchange.parameters().getOrDefault("serializable", List.of("")).get(0).equals("true");
    var _ =
        problem(excluded, serializable)
            .thenAccept(problem -> {
              onCheck.accept(problem.isEmpty());
              exchange.respond(response(problem));
            });
  }

  /** Returns the reason why the member is unhealthy; empty if it is healthy. */
  private CompletableFuture<Optional<String>> problem(List<String> excluded, boolean serializable) {
    Optional<String> refusal = member.refusal();
    // An unfit member fails the serializable check only while it starts. That check is used as a
    // liveness probe, and a restart wouldn't make the member fit.
    if (refusal.isPresent() && (!serializable || member.isStarting())) {
      return CompletableFuture.completedFuture(refusal);
    }
    Optional<AlarmType> alarm =
        member.alarms().stream().filter(type -> !excluded.contains(type.name())).findFirst();
    if (alarm.isPresent()) {
      return CompletableFuture.completedFuture(alarm.map(HealthEndpoint::alarmText));
    }
    if (!serializable && !member.hasLeader()) {
      return CompletableFuture.completedFuture(Optional.of("RAFT NO LEADER"));
    }
    return member
        .read(serializable)
        .handle((done, failure) ->
            failure == null ? Optional.empty() : Optional.of("RANGE ERROR:" + reason(failure)));
  }

  private static String alarmText(AlarmType alarm) {
    return switch (alarm) {
      case NOSPACE, CORRUPT -> "ALARM " + alarm.name();
      case NONE, UNRECOGNIZED -> "ALARM UNKNOWN";
    };
  }

  static String reason(Throwable failure) {
    return String.valueOf(KvException.unwrap(failure).getMessage());
  }

  private static HttpReply response(Optional<String> problem) {
    JsonObject body = new JsonObject();
    body.addProperty("health", Boolean.toString(problem.isEmpty()));
    body.addProperty("reason", problem.orElse(""));
    return HttpReply.json(
        problem.isEmpty() ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
        body.toString());
  }
}
