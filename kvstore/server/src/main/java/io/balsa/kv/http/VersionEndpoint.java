package io.balsa.kv.http;

import com.google.gson.JsonObject;
import io.balsa.kv.rpc.ServerVersion;
import io.netty.handler.codec.http.HttpResponseStatus;

/** Serves {@code /version} with the etcd version of the API. */
public final class VersionEndpoint implements HttpHandler {

  public static final String JSON = json();

  @Override
  public void handle(HttpExchange exchange) {
    exchange.respond(HttpReply.json(HttpResponseStatus.OK, JSON));
  }

  private static String json() {
    JsonObject versions = new JsonObject();
    versions.addProperty("etcdserver", ServerVersion.ETCD);
    versions.addProperty("etcdcluster", ServerVersion.CLUSTER);
    versions.addProperty("storage", ServerVersion.STORAGE);
    return versions.toString();
  }
}
