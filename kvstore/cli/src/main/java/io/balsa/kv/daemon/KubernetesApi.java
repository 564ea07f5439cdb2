package io.balsa.kv.daemon;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;

import com.google.common.net.HostAndPort;
import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.server.config.StatefulSetApi;
import io.balsa.kv.server.config.StatefulSetApi.Recorded;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Calls the API server of Kubernetes with the pod's service account. Thread-safe. */
final class KubernetesApi implements StatefulSetApi {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
  private static final String CONFIG_MAPS = "/api/v1/namespaces/%s/configmaps";
  private static final String KEY = "cluster-id";
  private static final String LOST = "lost";
  private static final String UNFOUNDED = "none";
  private static final String EMPTY_PODS = "empty-pods";

  /** Repeats the id, so that it says nothing about another id that an operator enters. */
  private static final String REPLACEMENT = "restored-id";

  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int RESPONSE_BYTES_MAX = 1 << 20;

  private final String set;

  /**
   * The TLS socket factory. Cached while the CA stays the same, because connections are reused only with the same factory.
   * Guarded by this.
   */
  private @Nullable Trust trust;

  private record Trust(String certificates, SSLSocketFactory sockets) {}

  private record Response(int status, String body) {
    /** Returns a field of an object in a successful response. */
    Optional<String> field(String object, String name) throws IOException {
      requireSuccess();
      try {
        JsonObject root = JsonParser.parseString(body).getAsJsonObject();
        return Optional.ofNullable(root.getAsJsonObject(object))
            .map(found -> found.get(name))
            .map(JsonElement::getAsString);
      } catch (JsonParseException | IllegalStateException e) {
        throw new IOException("invalid response: " + e.getMessage(), e);
      }
    }

    void requireSuccess() throws IOException {
      if (status / 100 != 2) {
        throw new IOException("status " + status + ": " + body.strip());
      }
    }
  }

  KubernetesApi(String set) {
    this.set = set;
  }

  @Override
  public int replicas() throws IOException {
    Response scale =
        call("GET", "/apis/apps/v1/namespaces/%s/statefulsets/" + set + "/scale", null);
    return scale.field("spec", "replicas").map(Integer::valueOf).orElse(0); // 0 is omitted.
  }

  @Override
  public Optional<Recorded> readRecord() throws IOException {
    String name = StatefulSetApi.recordName(set);
    Response record = call("GET", CONFIG_MAPS + "/" + name, null);
    if (record.status() == HttpURLConnection.HTTP_NOT_FOUND) {
      return Optional.empty();
    }
    return Optional.of(
        new Recorded(
            decode(record, name),
            record
                .field("metadata", "resourceVersion")
                .orElseThrow(() -> new IOException("the ConfigMap " + name + " has no version"))));
  }

  private static Content decode(Response record, String name) throws IOException {
    String id = record.field("data", KEY).orElse("");
    if (id.equals(LOST)) {
      return new Lost();
    } else if (id.equals(UNFOUNDED)) {
      List<String> listed = List.of(record.field("data", EMPTY_PODS).orElse("").split(","));
      return new Unfounded(
          listed.stream()
              .filter(pod -> pod.matches("[0-9]"))
              .map(Integer::valueOf)
              .collect(toSet()));
    } else if (id.matches("[0-9a-f]{1,16}")) {
      return new Cluster(
          Long.parseUnsignedLong(id, 16), record.field("data", REPLACEMENT).orElse("").equals(id));
    }
    throw new StartupException(
        "%s in the ConfigMap %s must be a cluster's id or '%s'".formatted(KEY, name, LOST));
  }

  private static Map<String, String> encode(Content content) {
    return switch (content) {
      case Lost _ -> Map.of(KEY, LOST);
      case Unfounded(Set<Integer> pods) ->
          Map.of(
              KEY,
              UNFOUNDED,
              EMPTY_PODS,
              pods.stream().sorted().map(String::valueOf).collect(joining(",")));
      case Cluster(long id, boolean isReplacement) ->
          isReplacement
              ? Map.of(KEY, Long.toHexString(id), REPLACEMENT, Long.toHexString(id))
              : Map.of(KEY, Long.toHexString(id));
    };
  }

  /**
   * Writes the bootstrap record as a ConfigMap without an owner or labels, so that no tool deletes it together with the Helm
   * release.
   */
  @Override
  public void writeRecord(Optional<Recorded> read, Content content) throws IOException {
    String name = StatefulSetApi.recordName(set);
    Map<String, Object> record =
        Map.of(
            "metadata",
                Map.of("name", name, "resourceVersion", read.map(Recorded::version).orElse("")),
            "data", encode(content));
    String body = new Gson().toJson(record);
    Response written =
        read.isEmpty()
            ? call("POST", CONFIG_MAPS, body)
            : call("PUT", CONFIG_MAPS + "/" + name, body);
    if (written.status() != HttpURLConnection.HTTP_CONFLICT) {
      written.requireSuccess();
    }
  }

  /** Sends a request. Reads the account's files each time, because the kubelet renews them. */
  private Response call(String method, String path, @Nullable String body) throws IOException {
    URI url = URI.create("https://" + server() + path.formatted(read("namespace")));
    HttpsURLConnection connection = (HttpsURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
    connection.setSSLSocketFactory(sockets(read("ca.crt")));
    connection.setRequestMethod(method);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setRequestProperty("Authorization", "Bearer " + read("token"));
    connection.setRequestProperty("Accept", "application/json");
    if (body != null) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body.getBytes(StandardCharsets.UTF_8));
      }
    }
    int status = connection.getResponseCode();
    try (InputStream in =
        status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      return new Response(
          status,
          in == null ? "" : new String(in.readNBytes(RESPONSE_BYTES_MAX), StandardCharsets.UTF_8));
    }
  }

  private static HostAndPort server() throws IOException {
    String host = System.getenv("KUBERNETES_SERVICE_HOST");
    String port = System.getenv("KUBERNETES_SERVICE_PORT");
    if (host == null || port == null) {
      throw new IOException(
          "KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT isn't set, so this isn't a pod");
    }
    return HostAndPort.fromParts(host, Integer.parseInt(port));
  }

  private static String read(String file) throws IOException {
    return Files.readString(ACCOUNT.resolve(file)).strip();
  }

  private synchronized SSLSocketFactory sockets(String certificates) throws IOException {
    if (trust == null || !trust.certificates().equals(certificates)) {
      trust = new Trust(certificates, trusting(certificates));
    }
    return trust.sockets();
  }

  private static SSLSocketFactory trusting(String certificates) throws IOException {
    try (InputStream pem =
        new ByteArrayInputStream(certificates.getBytes(StandardCharsets.UTF_8))) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      for (Certificate authority :
          CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        trusted.setCertificateEntry("ca" + trusted.size(), authority);
      }
      TrustManagerFactory managers =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      managers.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, managers.getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("can't use " + ACCOUNT.resolve("ca.crt") + ": " + e.getMessage(), e);
    }
  }
}
