package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.balsa.kv.metrics.SlowLimits;
import io.balsa.kv.model.StartupException;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.CopyOnWriteArrayList;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What a member reports about itself: slow requests, thread dumps, recordings and traces. Also the flags for its log. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class DiagnosticsTest {
  private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(SlowLimits.class.getPackageName());

  private Path dir;
  private SpanCollector collector;
  private Cluster cluster;
  private MemberClient client;

  @BeforeAll
  void start(@TempDir Path parent) throws Exception {
    dir = parent;
    warnings.list = new CopyOnWriteArrayList<>();
    warnings.start();
    logger.addAppender(warnings);
    collector = new SpanCollector();
    cluster =
        TestClusters.start(
            parent,
            1,
            "--enable-pprof",
            "--warning-unary-request-duration=1ns",
            "--warning-apply-duration=1ns",
            "--unsafe-no-fsync",
            "--socket-reuse-port",
            "--enable-distributed-tracing",
            "--distributed-tracing-address=127.0.0.1:" + collector.port());
    client = new MemberClient(cluster, 0);
  }

  @AfterAll
  void stop() throws Exception {
    client.close();
    cluster.close();
    collector.close();
    logger.detachAppender(warnings);
  }

  @Test
  void slowRequestsAndCommandsAreLogged() {
    client.put("slow", "secret");
    var _ = client.get("slow");
    cluster.await(() -> hasWarning("request took too long: etcdserverpb.KV/Range took "));
    assertThat(warnings.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line ->
            line.matches(
                "request took too long: etcdserverpb.KV/Put took [0-9.]+ ms \\(limit 0.000 ms\\),"
                    + " client 127.0.0.1:\\d+, request 14 bytes, response \\d+ bytes, status OK, key \"slow\""))
        .anyMatch(line ->
            line.matches(
                "apply took too long: 1 commands, the last at entry \\S+, took .*;"
                    + " largest command: put of \\d+ bytes, key \"slow\""))
        .noneMatch(line -> line.contains("secret") || line.contains("response 0 bytes"));
  }

  private boolean hasWarning(String start) {
    return warnings.list.stream().anyMatch(event -> event.getFormattedMessage().startsWith(start));
  }

  @Test
  void threadDumpShowsStacks() throws Exception {
    HttpResponse<byte[]> dump = page("/debug/threads");
    assertThat(dump.statusCode()).isEqualTo(200);
    assertThat(new String(dump.body(), StandardCharsets.UTF_8))
        .contains("\"kv-debug\"", "java.lang.Thread.State");
    assertThat(new String(page("/debug/pprof/").body(), StandardCharsets.UTF_8))
        .contains("/debug/jfr?seconds=30");
  }

  @Test
  void recordingHasSamplesButNoSecrets() throws Exception {
    HttpResponse<byte[]> recording = page("/debug/jfr?seconds=1");
    assertThat(recording.statusCode()).isEqualTo(200);
    assertThat(
            RecordingFile.readAllEvents(Files.write(dir.resolve("profile.jfr"), recording.body()))
                .stream()
                .map(event -> event.getEventType().getName())
                .distinct())
        .contains("jdk.NativeMethodSample")
        .doesNotContain(
            "jdk.InitialEnvironmentVariable",
            "jdk.InitialSystemProperty",
            "jdk.JVMInformation",
            "jdk.SystemProcess",
            "jdk.StringFlag");
    try (Recording other = new Recording()) {
      other.start();
      assertThat(new String(page("/debug/jfr?seconds=1").body(), StandardCharsets.UTF_8))
          .startsWith("can't record");
    }
    assertThat(page("/debug/jfr?seconds=0").statusCode()).isEqualTo(400);
  }

  private HttpResponse<byte[]> page(String path) throws Exception {
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create(cluster.member(0).clientUrl() + path)).build(),
            HttpResponse.BodyHandlers.ofByteArray());
  }

  @Test
  void debugPagesRefuseWebPagesAndProxies() throws Exception {
    assertThat(statusWithHeader("Host: localhost")).contains("200 OK");
    assertThat(statusWithHeader("Host: attacker.example")).contains("403 Forbidden");
    assertThat(statusWithHeader("Host: localhost\r\nOrigin: http://attacker.example"))
        .contains("403 Forbidden");
    assertThat(statusWithHeader("Host: localhost\r\nX-Forwarded-For: 10.0.0.1"))
        .contains("403 Forbidden");
  }

  private String statusWithHeader(String header) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", cluster.member(0).clientPort())) {
      String request = "GET /debug/ HTTP/1.1\r\nConnection: close\r\n" + header + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      try (InputStream response = socket.getInputStream()) {
        return new String(response.readAllBytes(), StandardCharsets.UTF_8)
            .lines()
            .findFirst()
            .orElse("");
      }
    }
  }

  /** The sampling rate is 0, so only traces that a client records are continued. */
  @Test
  void spansContinueTheTraceOfTheClient() throws Exception {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
        "00-" + TRACE + "-00f067aa0ba902b7-01");
    var _ =
        KVGrpc.newBlockingStub(client.channel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .range(RangeRequest.newBuilder().setKey(MemberClient.ZERO).build());
    cluster.member(0).stop(); // Sends the remaining spans.
    cluster.member(0).start();
    String traceId = new String(HexFormat.of().parseHex(TRACE), StandardCharsets.ISO_8859_1);
    assertThat(collector.received())
        .contains("etcdserverpb.KV/Range", traceId, "service.name")
        .doesNotContain("etcdserverpb.KV/Put");
  }

  @Test
  void logCanBeMovedToAnotherDirectory() throws Exception {
    client.put("moved", "yes");
    cluster.member(0).stop();
    Path walDir = dir.resolve("disk");
    assertThatThrownBy(() -> cluster.member(0).start("--wal-dir=" + walDir))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("the Raft log of this member isn't in " + walDir);
    Files.move(
        cluster.member(0).filesDir().resolve("log"), Files.createDirectory(walDir).resolve("log"));
    cluster.member(0).start("--wal-dir=" + walDir);
    assertThat(client.get("moved")).isEqualTo("yes");
    cluster.member(0).stop();
    assertThatThrownBy(() -> cluster.member(0).start())
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("start with --wal-dir=" + walDir);
    Files.move(walDir.resolve("log"), cluster.member(0).filesDir().resolve("log"));
    cluster.member(0).start();
  }
}
