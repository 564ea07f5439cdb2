package io.balsa.training;

import com.github.luben.zstd.util.ZstdVersion;
import io.balsa.kv.daemon.BalsaMain;
import io.balsa.kv.daemon.log.LogFlags;
import io.balsa.kv.daemon.log.LogSetup;
import io.balsa.kv.server.KvServer;
import io.balsa.kv.server.LoopbackPorts;
import io.balsa.kv.server.config.Flags;
import io.balsa.kv.server.config.ServerConfig;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.rocksdb.util.Environment;

/**
 * Runs members with and without TLS. {@link ApplicationCalls} and {@link ClientTraining} call them from other processes, so that
 * neither program's JVM class archive contains the classes of the other program.
 */
final class MemberTraining {
  private static final String WATCH =
      "{\"create_request\":{\"key\":\"YQ==\",\"range_end\":\"Yg==\",\"start_revision\":1,\"prev_kv\":true}}";

  /** The number of keys per application: enough for the JVM to compile each method that runs for every second key. */
  private static final int KEYS = 100;

  private static final long LEADER_MILLIS = 500;

  private final Path dir;
  private final LoopbackPorts ports = LoopbackPorts.reserve(Collections.nCopies(13, 0));

  private MemberTraining(Path dir) {
    this.dir = dir;
  }

  /**
   * @param args an empty directory for the members, a directory for the native libraries, and the launcher of balsactl
   */
  public static void main(String[] args) throws Exception {
    haltAfterFailure();
    BalsaMain.main(new String[] {"--version"});
    LogSetup.use(LogFlags.parse(Flags.parse(List.of(), new TreeMap<>())));
    MemberTraining training = new MemberTraining(Path.of(args[0]));
    training.serveApplications(args[2]);
    training.serveOperators(args[2]);
    copyNativeLibraries(Path.of(args[1]));
    System.exit(0);
  }

  /** Halts the process if the calling thread ends with an exception. Otherwise, the other threads would keep it alive. */
  static void haltAfterFailure() {
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          failure.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
  }

  private void serveApplications(String balsactl) throws Exception {
    List<String> cluster =
        List.of(
            "--initial-cluster=x=%s,y=%s,z=%s"
                .formatted(url("http", 10), url("http", 11), url("http", 12)));
    try (KvServer x = start("x", url("http", 7), url("http", 10), cluster);
        KvServer y = start("y", url("http", 8), url("http", 11), cluster);
        KvServer z = start("z", url("http", 9), url("http", 12), cluster)) {
      CompletableFuture.allOf(x.ready(), y.ready(), z.ready()).get(1, TimeUnit.MINUTES);
      ProcessBuilder client =
          new ProcessBuilder(balsactl, "" + KEYS, url("http", 7), url("http", 8), url("http", 9));
      client.environment().remove("BALSA_TRAINING");
      Process calls = startClient(ApplicationCalls.class, client);
      while (!calls.waitFor(LEADER_MILLIS, TimeUnit.MILLISECONDS)) {
        transferLeadership(List.of(x, y, z));
      }
      awaitSuccess(calls);
    }
  }

  /**
   * Transfers leadership once, so that the JVM records the classes involved. Writes wait during a real transfer, which therefore
   * shouldn't have to load classes. A failed transfer is harmless.
   */
  private static void transferLeadership(List<KvServer> members) {
    members.stream()
        .map(KvServer::node)
        .filter(node -> node.status().isLeader())
        .findFirst()
        .ifPresent(leader -> leader.transferLeadership().exceptionally(failure -> null).join());
  }

  private void serveOperators(String balsactl) throws Exception {
    String plain = url("http", 0);
    Supplier<KvServer> alone =
        () -> start("alone", plain + "," + url("https", 1), url("http", 2), List.of("--auto-tls"));
    Path chain = dir.resolve("alone/fixtures/client/cert.pem");
    Path key = chain.resolveSibling("key.pem");
    List<String> tls = new ArrayList<>();
    tls.add("--initial-cluster=a=" + url("https", 5) + ",b=" + url("https", 6));
    for (String port : List.of("--", "--peer-")) {
      tls.add(port + "cert-file=" + chain);
      tls.add(port + "key-file=" + key);
      tls.add(port + "trusted-ca-file=" + chain);
      tls.add(port + "client-cert-auth");
    }
    try (KvServer first = alone.get();
        KvServer a = start("a", url("https", 3), url("https", 5), tls);
        KvServer b = start("b", url("https", 4), url("https", 6), tls)) {
      CompletableFuture.allOf(first.ready(), a.ready(), b.ready()).get(1, TimeUnit.MINUTES);
      String secured =
          "--cacert=%s\n--cert=%s\n--key=%s\n--endpoints=".formatted(chain, chain, key);
      try (InputStream events = openHttp(plain + "/v3/watch", WATCH)) {
        awaitSuccess(
            startClient(
                ClientTraining.class,
                new ProcessBuilder(
                    balsactl,
                    "--endpoints=" + plain,
                    secured + url("https", 3),
                    secured + url("https", 4))));
      }
    }
    try (KvServer restarted = alone.get()) {
      restarted.ready().get(1, TimeUnit.MINUTES);
      for (String page : List.of("/health", "/livez", "/readyz", "/metrics")) {
        openHttp(plain + page, "").close();
      }
      openHttp(plain + "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"YQ==\"}").close();
      openHttp(plain + "/v3/kv/range", "{\"key\":\"YQ==\"}").close();
    }
  }

  private String url(String scheme, int portIndex) {
    return scheme + "://127.0.0.1:" + ports.ports().get(portIndex);
  }

  private KvServer start(String name, String clientUrls, String peerUrl, List<String> more) {
    List<String> flags = new ArrayList<>(more);
    flags.add("--name=" + name);
    flags.add("--data-dir=" + dir.resolve(name));
    flags.add("--listen-client-urls=" + clientUrls);
    flags.add("--listen-peer-urls=" + peerUrl);
    flags.add("--initial-advertise-peer-urls=" + peerUrl);
    flags.add("--socket-reuse-port=" + ports.isShared());
    flags.add("--election-timeout=2000"); // Prevents timeouts on a busy build machine.
    Flags parsed = Flags.parse(flags, new TreeMap<>());
    ServerConfig config = ServerConfig.of(parsed);
    // Run the code for the warnings too, because the real program logs them at each start.
    var _ = List.of(parsed.withoutEffect(), parsed.warnings(), config.warnings());
    return KvServer.start(config);
  }

  private static Process startClient(Class<?> main, ProcessBuilder client) throws IOException {
    client.environment().put("BALSA_MAIN", main.getName());
    return client.inheritIO().start();
  }

  private static void awaitSuccess(Process client) throws IOException, InterruptedException {
    if (client.waitFor() != 0) {
      throw new IOException("a client failed with exit code " + client.exitValue());
    }
  }

  /** Sends a GET request, or a POST request if there is a body. */
  private static InputStream openHttp(String url, String body) throws IOException {
    var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    return connection.getInputStream();
  }

  /** Copies those libraries that the jars contain for this platform. */
  private static void copyNativeLibraries(Path to) throws IOException {
    String arch = PlatformDependent.normalizedArch();
    for (String name :
        List.of(
            Environment.getJniLibraryFileName("rocksdb"),
            "linux/"
                + System.getProperty("os.arch")
                + "/"
                + System.mapLibraryName("zstd-jni-" + ZstdVersion.VERSION),
            "META-INF/native/" + System.mapLibraryName("netty_transport_native_epoll_" + arch),
            "META-INF/native/" + System.mapLibraryName("netty_tcnative_linux_" + arch))) {
      try (InputStream library = ClassLoader.getSystemResourceAsStream(name)) {
        if (library != null) {
          Files.copy(library, to.resolve(Path.of(name).getFileName()));
        }
      }
    }
  }
}
