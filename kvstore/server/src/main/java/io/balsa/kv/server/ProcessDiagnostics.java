package io.balsa.kv.server;

import io.balsa.kv.admin.Diagnostics;
import io.balsa.kv.http.debug.DebugPages;
import io.balsa.kv.metrics.MemberMetrics;
import io.balsa.kv.proto.admin.DiagnosticsRequest.Part;
import io.balsa.kv.rpc.ServerVersion;
import io.balsa.kv.server.config.ProgramFeatures;
import io.balsa.kv.server.config.ServerConfig;
import io.prometheus.metrics.expositionformats.ExpositionFormats;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.management.JMException;

/** Describes a member's process for a bug report. Thread-safe. */
record ProcessDiagnostics(ServerConfig config, MemberMetrics metrics)
    implements Diagnostics.Source {
  /** The system properties that a bug report shows. Other properties, the JVM's arguments and the environment may contain secrets. */
  private static final List<String> PROPERTIES =
      List.of(
          "java.runtime.version",
          "java.vm.name",
          "java.vendor",
          "os.name",
          "os.version",
          "os.arch");

  @Override
  public String read(Part part) throws IOException, JMException {
    return switch (part) {
      case VERSIONS -> versions();
      case FLAGS -> config.shownFlags().get();
      case THREADS -> {
        var _ = program();
        // Omit the owners of locks, because listing them would pause the member for a walk of its
        // heap.
        yield DebugPages.threadDump();
      }
      case LOG -> program().recentLog();
      case METRICS -> scrape();
      case UNRECOGNIZED ->
          throw new IllegalArgumentException("the member's version lacks this part");
    };
  }

  private static ProgramFeatures program() {
    return ProgramFeatures.find()
        .orElseThrow(() ->
            new IllegalStateException(
                "the threads and the log belong to the application that embeds the member"));
  }

  private static String versions() {
    StringBuilder text = new StringBuilder("balsa: " + ServerVersion.BALSA + "\n");
    PROPERTIES.forEach(name -> text.append(name + ": " + System.getProperty(name) + "\n"));
    return text + "processors: " + Runtime.getRuntime().availableProcessors() + "\n";
  }

  private String scrape() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ExpositionFormats.init()
        .getPrometheusTextFormatWriter()
        .write(out, metrics.registry().scrape());
    return out.toString(StandardCharsets.UTF_8);
  }
}
