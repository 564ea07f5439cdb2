package io.balsa.examples.bench.fresh;

import io.balsa.kv.testkit.cluster.CertificateAuthority;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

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
  private @Nullable Socket connection;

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
    Await.pause(Duration.ofMillis(200)); // Frequent checks would slow down the start.
    return call("/readyz", "").isEmpty() && call(NAMESPACE, "").isEmpty();
  }

  long pid() {
    return process.pid();
  }

  /** Posts the JSON, or makes a GET if it is empty. Returns the error, which is empty after a success. */
  String call(String path, String json) {
    try {
      if (connection == null) {
        connection = sockets.createSocket(FreePorts.HOST, port);
        connection.setTcpNoDelay(true);
        connection.setSoTimeout(TIMEOUT_MILLIS);
      }
      String request =
          (json.isEmpty() ? "GET " : "POST ")
              + path
              + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
              + token
              + "\r\nContent-Type: application/json\r\nContent-Length: "
              + json.length()
              + "\r\n\r\n"
              + json;
      connection.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String status = skipResponse(new BufferedInputStream(connection.getInputStream()));
      return status.startsWith("HTTP/1.1 2") ? "" : path + ": " + status;
    } catch (IOException e) {
      disconnect();
      return e.toString();
    }
  }

  /**
   * Reads an HTTP response, and returns only its status line. The JDK's HTTP clients aren't used, because their JIT compilation
   * would take CPU time from the servers.
   */
  private static String skipResponse(InputStream in) throws IOException {
    String status = line(in);
    int length = -1;
    for (String header = line(in); !header.isEmpty(); header = line(in)) {
      if (header.startsWith("Content-Length: ")) {
        length = Integer.parseInt(header.substring(header.indexOf(' ') + 1));
      }
    }
    if (length >= 0) {
      in.skipNBytes(length);
      return status;
    }
    while (length != 0) { // Chunks, each followed by CR and LF.
      length = Integer.parseInt(line(in), 16);
      in.skipNBytes(length + 2L);
    }
    return status;
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection was closed");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private void disconnect() {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (IOException e) {
      // The connection is already broken.
    }
    connection = null;
  }

  @Override
  public void close() {
    disconnect();
    process.kill();
    var _ = process.awaitExit(Startup.PATIENCE);
    exitHook.remove();
  }
}
