package io.balsa.kv.http;

import io.balsa.kv.api.ApiServices;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Dispatcher;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.http.json.JsonResponses;
import io.balsa.kv.rpc.CallException;
import io.balsa.kv.rpc.CallStatus;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Executor;

/**
 * Serves etcd's JSON API below {@code /v3/}, over HTTP and WebSockets. Thread-safe.
 *
 * @param threads parses and prints JSON; must discard tasks after its shutdown, instead of throwing an exception
 * @param lacksCertificate whether its clients {@linkplain io.balsa.kv.call.CallTransport#lacksCertificate lack a required certificate}
 */
public record JsonGateway(
    Dispatcher dispatcher, Executor threads, int messageBytesMax, boolean lacksCertificate)
    implements HttpHandler {
  private static final String OLD_API = "/v3beta/";
  private static final String API = "/v3/";
  private static final Map<String, Route> ROUTES = routes();

  record Route(Rpc rpc, ApiServices.Prototypes prototypes) {}

  private static Map<String, Route> routes() {
    Map<String, Route> routes = new HashMap<>();
    for (Rpc rpc : Rpc.values()) {
      for (String path : rpc.jsonPaths()) {
        routes.put(path, new Route(rpc, ApiServices.prototypes(rpc.fullName())));
      }
    }
    return routes;
  }

  /** Whether the body is a stream of requests, so that the call must start before the body ends. */
  static boolean hasRequestStream(HttpRequest request) {
    Route route = ROUTES.get(currentPath(RequestTarget.path(request.uri())));
    return route != null
        && route.rpc().has(Rpc.Trait.BIDI)
        && HttpMethod.POST.equals(request.method());
  }

  @Override
  public void handle(HttpExchange exchange) {
    Route route = ROUTES.get(currentPath(exchange.path()));
    CallStatus refusal = exchange.bodyRefusal();
    if (route == null) {
      reject(exchange, new CallStatus(Code.NOT_FOUND, "Not Found"));
    } else if (refusal != null) {
      reject(exchange, refusal);
    } else if (exchange.isWebSocketRequest()) {
      WebSocketCall.open(this, route, exchange);
    } else if (HttpMethod.POST.equals(exchange.method())) {
      post(route, exchange);
    } else {
      reject(exchange, new CallStatus(Code.UNIMPLEMENTED, "Method Not Allowed"));
    }
  }

  private void post(Route route, HttpExchange exchange) {
    try {
      OptionalLong timeout = GatewayTimeout.nanos(exchange.headers());
      GatewayCall call = new GatewayCall(this, route, exchange);
      exchange.setBodyReader(call);
      call.run(() -> call.open(timeout));
    } catch (CallException invalid) {
      reject(exchange, invalid.status());
    }
  }

  private static String currentPath(String path) {
    return path.startsWith(OLD_API) ? API + path.substring(OLD_API.length()) : path;
  }

  static void reject(HttpExchange exchange, CallStatus status) {
    exchange.respond(
        new HttpReply(
            JsonResponses.httpStatus(status),
            HttpReply.JSON,
            JsonResponses.failure(status, exchange.alloc())));
  }
}
