package io.balsa.kv.server.port;

import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.http.BrowserRequestFilter;
import io.balsa.kv.http.HealthEndpoint;
import io.balsa.kv.http.HealthSource;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpRoutes;
import io.balsa.kv.http.JsonGateway;
import io.balsa.kv.http.MetricsEndpoint;
import io.balsa.kv.http.ProbeEndpoints;
import io.balsa.kv.http.VersionEndpoint;
import io.balsa.kv.http.console.ConsolePages;
import io.balsa.kv.http.debug.DebugPages;
import io.balsa.kv.metrics.MemberMetrics;
import io.balsa.kv.request.DiagnosticLane;
import io.balsa.raft.spi.RaftRuntime;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/** The HTTP endpoints of a member. Thread-safe. */
public final class HttpEndpoint {
  private static final int THREADS = 2;

  private final HttpHandler handler;
  private final HttpHandler monitoring;

  /**
   * @param gateway whether the API is also served as JSON
   * @param origins origins whose web pages may send requests (CORS)
   * @param hosts host names that requests may address
   * @param console where the web console is served
   */
  public record Settings(
      boolean gateway,
      Set<String> origins,
      Set<String> hosts,
      int messageBytesMax,
      boolean debugPages,
      ConsoleLocation console) {}

  /** Where a member serves the web console and the JSON API that the console needs. */
  public enum ConsoleLocation {
    /** On the URLs for clients' HTTP requests. */
    CLIENT,
    /** Only on the URLs for metrics. */
    METRICS,
    OFF
  }

  public HttpEndpoint(
      RaftRuntime runtime,
      Settings settings,
      Dispatcher dispatcher,
      HealthSource member,
      MemberMetrics metrics) {
    Executor threads = runtime.pool("kv-http", THREADS);
    JsonGateway gateway = new JsonGateway(dispatcher, threads, settings.messageBytesMax());
    HttpHandler metricsPage =
        new MetricsEndpoint(metrics, new DiagnosticLane(runtime, "kv-metrics"));
    HttpRoutes routes = new HttpRoutes().get("/version", new VersionEndpoint());
    if (settings.gateway()) {
      routes.api(gateway);
    }
    HttpRoutes metricsRoutes = new HttpRoutes();
    for (HttpRoutes pages : List.of(routes, metricsRoutes)) {
      pages
          .get("/health", new HealthEndpoint(member, metrics::onHealthCheck))
          .get("/metrics", metricsPage);
      ProbeEndpoints.addTo(pages, member);
    }
    if (settings.console() == ConsoleLocation.CLIENT) {
      ConsolePages.addTo(routes, threads);
    }
    if (settings.debugPages()) {
      DebugPages.addTo(routes, runtime.pool("kv-debug", THREADS));
    }
    this.handler = new BrowserRequestFilter(settings.origins(), settings.hosts(), routes);
    if (settings.console() == ConsoleLocation.METRICS) {
      ConsolePages.addTo(metricsRoutes.api(gateway), threads);
      this.monitoring =
          new BrowserRequestFilter(settings.origins(), settings.hosts(), metricsRoutes);
    } else {
      this.monitoring = metricsRoutes;
    }
  }

  public HttpHandler handler() {
    return handler;
  }

  /** Handles requests for metrics and health checks and, if configured, for the console. */
  public HttpHandler monitoring() {
    return monitoring;
  }
}
