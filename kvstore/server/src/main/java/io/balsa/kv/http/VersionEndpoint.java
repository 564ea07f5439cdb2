package io.balsa.kv.http;

import io.balsa.kv.rpc.ServerVersion;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves {@code /version} with the etcd version of the API. */
public final class VersionEndpoint implements HttpHandler {

  @Override
  public void handle(HttpExchange exchange) {
    exchange.respond(
        HttpReply.json(
            HttpResponseStatus.OK,
            "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                .formatted(ServerVersion.ETCD, ServerVersion.CLUSTER, ServerVersion.STORAGE)));
  }
}
