package io.balsa.kv.http;

import io.balsa.kv.rpc.ServerVersion;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves {@code /version} with the etcd version of the API. */
public final class VersionEndpoint implements HttpHandler {

  public static final String JSON =
      "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
          .formatted(ServerVersion.ETCD, ServerVersion.CLUSTER, ServerVersion.STORAGE);

  @Override
  public void handle(HttpExchange exchange) {
    exchange.respond(HttpReply.json(HttpResponseStatus.OK, JSON));
  }
}
