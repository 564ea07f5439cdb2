package io.balsa.kv.server.port;

import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.http.BrowserRequestFilter;
import io.balsa.kv.http.HealthEndpoint;
import io.balsa.kv.http.HealthSource;
import io.balsa.kv.http.HostNames;
import io.balsa.kv.http.HttpExchange;
import io.balsa.kv.http.HttpHandler;
import io.balsa.kv.http.HttpReply;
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
import io.netty.handler.codec.http.HttpResponseStatus;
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
   * @param names host names that browsers may address if {@code hosts} is empty
   * @param console where the web console is served
   */
  public record Settings(
      boolean gateway,
      Set<String> origins,
      Set<String> hosts,
      HostNames names,
      Certificates certificates,
      int messageBytesMax,
      boolean debugPages,
      ConsoleLocation console) {}

  /**
   * Which of {@code --listen-client-urls} require a client certificate. The metrics URLs demand one, or a login, if any does, and
   * {@code --listen-client-http-urls} if all do: an http URL among the client URLs lets clients move to TLS one by one.
   */
  public enum Certificates {
    NONE,
    ON_SOME_URLS,
    ON_ALL_URLS
  }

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
    JsonGateway gateway = new JsonGateway(dispatcher, threads, settings.messageBytesMax(), false);
    JsonGateway forUsers = new JsonGateway(dispatcher, threads, settings.messageBytesMax(), true);
    HttpHandler metricsPage =
        new MetricsEndpoint(metrics, new DiagnosticLane(runtime, "kv-metrics"));
    HttpRoutes routes = new HttpRoutes().get("/version", new VersionEndpoint());
    HttpRoutes metricsRoutes = new HttpRoutes();
    for (HttpRoutes pages : List.of(routes, metricsRoutes)) {
      pages
          .get("/health", new HealthEndpoint(member, metrics::onHealthCheck))
          .get("/metrics", metricsPage);
      ProbeEndpoints.addTo(pages, member);
    }
    boolean isGuarded = settings.certificates() == Certificates.ON_ALL_URLS;
    if (settings.gateway()) {
      routes.api(isGuarded ? byCertificate(gateway, forUsers) : gateway);
    }
    if (settings.console() == ConsoleLocation.CLIENT) {
      ConsolePages.addTo(routes, threads);
    }
    if (settings.debugPages()) {
      HttpRoutes debug = new HttpRoutes();
      DebugPages.addTo(debug, runtime.pool("kv-debug", THREADS));
      HttpHandler pages = isGuarded ? byCertificate(debug, HttpEndpoint::refuse) : debug;
      routes.getBelow("/debug/", pages);
    }
    this.handler =
        new BrowserRequestFilter(settings.origins(), settings.hosts(), settings.names(), routes);
    if (settings.console() == ConsoleLocation.METRICS) {
      metricsRoutes.api(
          settings.certificates() == Certificates.NONE
              ? gateway
              : byCertificate(gateway, forUsers));
      ConsolePages.addTo(metricsRoutes, threads);
      this.monitoring =
          new BrowserRequestFilter(
              settings.origins(), settings.hosts(), settings.names(), metricsRoutes);
    } else {
      // As in etcd, the whitelist doesn't bind the programs that ask for metrics.
      Set<String> any = settings.hosts().contains("*") ? settings.hosts() : Set.of();
      this.monitoring = new BrowserRequestFilter(Set.of(), any, settings.names(), metricsRoutes);
    }
  }

  private static HttpHandler byCertificate(HttpHandler with, HttpHandler without) {
    return exchange -> (exchange.hasClientCertificate() ? with : without).handle(exchange);
  }

  private static void refuse(HttpExchange exchange) {
    exchange.respond(
        HttpReply.text(HttpResponseStatus.FORBIDDEN, "this page requires a client certificate\n"));
  }

  public HttpHandler handler() {
    return handler;
  }

  /** Handles requests for metrics and health checks and, if configured, for the console. */
  public HttpHandler monitoring() {
    return monitoring;
  }
}
