package io.balsa.examples.bench.fresh;

import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;

/** A kube-apiserver from the PATH, and one connection to it. Not thread-safe. */
final class ApiServer implements AutoCloseable {
  static final String PROGRAM = "kube-apiserver";
  static final String NAMESPACE = "/api/v1/namespaces/default";
  private static final int TIMEOUT_MILLIS = 30_000;

  private final int port = FreePorts.take();
  private final String token = UUID.randomUUID().toString();
  private final SSLSocketFactory sockets;
  private final Path log;
  private final ProcessRef process;
  private final ExitHook exitHook;

  ApiServer(Path dir, String storeUrls) {
    CertificateAuthority authority = new CertificateAuthority(dir, "kubernetes");
    CertificateAuthority.Identity identity = authority.issue(PROGRAM);
    List<String> command =
        List.of(
            Programs.requireOnPath(PROGRAM).toString(),
            "--etcd-servers=" + storeUrls,
            "--bind-address=" + FreePorts.HOST,
            "--advertise-address=" + FreePorts.HOST,
            "--endpoint-reconciler-type=none",
            "--secure-port=" + port,
            "--tls-cert-file=" + identity.certificate(),
            "--tls-private-key-file=" + identity.key(),
            "--token-auth-file="
                + Trees.replace(dir.resolve("tokens"), token + ",admin,1,system:masters"),
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=" + identity.certificate(),
            "--service-account-signing-key-file=" + identity.key(),
            "--service-cluster-ip-range=10.96.0.0/16");
    sockets = authority.forHttp(identity).getSocketFactory();
    log = dir.resolve(PROGRAM + ".log");
    process = ProcessRef.of(Programs.start(log, command, Map.of()));
    exitHook = new ExitHook("stop-api-server", process::kill);
    exitHook.register();
  }

  void awaitReady() {
    Startup.await(List.of(new Startup(PROGRAM, log, process, this::isReady)), Startup.PATIENCE);
  }

  private boolean isReady() {
    Await.pause(Duration.ofMillis(200)); // Each attempt costs a TLS handshake.
    return call("/readyz", "").isEmpty() && call(NAMESPACE, "").isEmpty();
  }

  long pid() {
    return process.pid();
  }

  /** Posts the JSON, or makes a GET if it is empty. Returns the error, which is empty after a success. */
  String call(String path, String json) {
    try {
      var http =
          (HttpsURLConnection)
              URI.create("https://" + FreePorts.HOST + ":" + port + path).toURL().openConnection();
      http.setSSLSocketFactory(sockets);
      http.setReadTimeout(TIMEOUT_MILLIS);
      http.setRequestProperty("Authorization", "Bearer " + token);
      http.setRequestProperty("Accept", "application/json");
      if (!json.isEmpty()) {
        http.setRequestProperty("Content-Type", "application/json");
        http.setDoOutput(true);
        http.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
      }
      try (InputStream response = http.getInputStream()) {
        response.transferTo(OutputStream.nullOutputStream());
      }
      return "";
    } catch (IOException e) {
      return e.toString();
    }
  }

  @Override
  public void close() {
    process.kill();
    var unused = process.awaitExit(Startup.PATIENCE);
    exitHook.remove();
  }
}
