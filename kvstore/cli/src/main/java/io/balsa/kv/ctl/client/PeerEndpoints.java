package io.balsa.kv.ctl.client;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Redirects {@code etcdctl} from a member's peer port to its client port. etcd serves clients on both, so installers take their
 * endpoints from {@code ETCD_INITIAL_CLUSTER}. Only the port changes, because the peer port's response isn't authenticated.
 */
final class PeerEndpoints {
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final int RESPONSE_BYTES_MAX = 1 << 20;

  private PeerEndpoints() {}

  /**
   * Replaces a peer port by the member's client port, if {@code ETCD_INITIAL_CLUSTER} lists the endpoint without TLS and the
   * member responds. Otherwise, returns the endpoint unchanged.
   */
  static String toClientPort(String endpoint, Map<String, String> environment) {
    if (Program.of(environment) != Program.ETCDCTL) {
      return endpoint;
    }
    String peerUrl = endpoint.startsWith("http://") ? endpoint : "http://" + endpoint;
    if (!(environment.get("ETCD_INITIAL_CLUSTER") + ",").contains("=" + peerUrl + ",")) {
      return endpoint;
    }
    try {
      return clientPort(peerUrl).map(port -> withoutPort(endpoint) + port).orElse(endpoint);
    } catch (IOException
        | JsonParseException
        | IllegalArgumentException
        | IllegalStateException e) {
      return endpoint; // The command reports that it can't connect.
    }
  }

  private static Optional<String> clientPort(String peerUrl) throws IOException {
    return members(peerUrl).asList().stream()
        .filter(member -> urls(member, "peerURLs").anyMatch(peerUrl::equals))
        .flatMap(member -> urls(member, "clientURLs"))
        .filter(url -> withoutPort(url).replace("https:", "http:").equals(withoutPort(peerUrl)))
        .map(url -> url.substring(withoutPort(url).length()))
        .findFirst();
  }

  private static JsonArray members(String peerUrl) throws IOException {
    URLConnection connection =
        URI.create(peerUrl + "/members").toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    try (InputStream body = connection.getInputStream()) {
      String json = new String(body.readNBytes(RESPONSE_BYTES_MAX), StandardCharsets.UTF_8);
      return JsonParser.parseString(json).getAsJsonArray();
    }
  }

  private static Stream<String> urls(JsonElement member, String field) {
    return member.getAsJsonObject().get(field) instanceof JsonArray urls
        ? urls.asList().stream().map(JsonElement::getAsString)
        : Stream.empty();
  }

  private static String withoutPort(String url) {
    return url.replaceFirst(":\\d+$", "");
  }
}
