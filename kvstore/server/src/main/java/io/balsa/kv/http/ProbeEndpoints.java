package io.balsa.kv.http;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.AlarmType;
import io.balsa.raft.model.Role.Stall;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Serves {@code /livez}, {@code /readyz} and an endpoint for each check, such as {@code /livez/serializable_read}. The
 * parameter {@code exclude} skips a check; {@code verbose} also lists successful checks.
 */
public final class ProbeEndpoints {
  /** How long the member's work must make no progress before {@code /livez} fails, because a restart may then help. */
  private static final Duration HUNG_AFTER = Duration.ofMinutes(1);

  private record Check(String name, Supplier<CompletableFuture<Optional<String>>> problem) {
    CompletableFuture<Result> run() {
      return problem.get().thenApply(found -> new Result(name, found));
    }
  }

  private record Result(String check, Optional<String> problem) {
    String line() {
      return problem
          .map(reason -> "[-]" + check + " failed: " + reason + "\n")
          .orElse("[+]" + check + " ok\n");
    }
  }

  private ProbeEndpoints() {}

  /**
   * Adds {@code /livez}, which fails if a restart may help, and {@code /readyz}, which fails if clients should use
   * another member.
   */
  public static void addTo(HttpRoutes routes, HealthSource member) {
    Check corruption = new Check("data_corruption", () -> corruption(member));
    Check serializable = new Check("serializable_read", () -> read(member, true));
    Check linearizable = new Check("linearizable_read", () -> read(member, false));
    Check nonLearner = new Check("non_learner", () -> nonLearner(member));
    Check caughtUp =
        new Check("caught_up", () -> CompletableFuture.completedFuture(member.refusal()));
    add(routes, "/livez", List.of(serializable, progress(member)));
    add(routes, "/readyz", List.of(corruption, serializable, linearizable, nonLearner, caughtUp));
  }

  private static Check progress(HealthSource member) {
    return new Check(
        "progress",
        () ->
            CompletableFuture.completedFuture(
                member.stall().filter(ProbeEndpoints::isHung).map(Stall::toString)));
  }

  /**
   * Returns whether a stall should fail the liveness probe. A full disk or a slow snapshot doesn't: a restart frees no disk
   * space, and would begin the snapshot again.
   */
  private static boolean isHung(Stall stall) {
    return !stall.isDiskFull()
        && stall.kind() != Stall.Kind.SNAPSHOT
        && stall.duration().compareTo(HUNG_AFTER) >= 0;
  }

  private static void add(HttpRoutes routes, String path, List<Check> checks) {
    routes.get(path, exchange -> respond(exchange, checks));
    for (Check check : checks) {
      routes.get(path + "/" + check.name(), exchange -> respond(exchange, List.of(check)));
    }
  }

  private static void respond(HttpExchange exchange, List<Check> checks) {
    List<String> excluded = exchange.parameters().getOrDefault("exclude", List.of());
    boolean verbose = exchange.parameters().containsKey("verbose");
    var _ =
        run(checks.stream().filter(check -> !excluded.contains(check.name())).toList())
            .thenAccept(results -> exchange.respond(response(results, verbose)));
  }

  private static CompletableFuture<List<Result>> run(List<Check> checks) {
    List<CompletableFuture<Result>> results = checks.stream().map(Check::run).toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
  }

  private static HttpReply response(List<Result> results, boolean verbose) {
    boolean isHealthy = results.stream().allMatch(result -> result.problem().isEmpty());
    String lines = String.join("", results.stream().map(Result::line).toList());
    if (isHealthy) {
      return HttpReply.text(HttpResponseStatus.OK, (verbose ? lines : "") + "ok\n");
    }
    return HttpReply.text(HttpResponseStatus.SERVICE_UNAVAILABLE, lines);
  }

  private static CompletableFuture<Optional<String>> corruption(HealthSource member) {
    return CompletableFuture.completedFuture(
        member.alarms().contains(AlarmType.CORRUPT)
            ? Optional.of("alarm activated: CORRUPT")
            : Optional.empty());
  }

  private static CompletableFuture<Optional<String>> read(
      HealthSource member, boolean serializable) {
    return member
        .read(serializable)
        .handle((done, failure) ->
            failure == null
                ? Optional.empty()
                : Optional.of("range error: " + HealthEndpoint.reason(failure)));
  }

  private static CompletableFuture<Optional<String>> nonLearner(HealthSource member) {
    return CompletableFuture.completedFuture(
        member.isLearner()
            ? Optional.of(KvError.NOT_SUPPORTED_FOR_LEARNER.text())
            : Optional.empty());
  }
}
