package io.balsa.examples.bench.profile;

import io.balsa.examples.bench.measure.ThreadUsage;
import io.balsa.examples.bench.measure.Usage;
import io.balsa.examples.process.ExampleException;
import io.balsa.examples.process.LocalCluster;
import io.balsa.examples.process.MemberSpec;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Writes the profiles of a cluster's members to a directory. The members need {@link #MEMBER_FLAG}. Single-threaded. */
public final class Profiler {
  /** Enables the pages that record profiles, both in Balsa and in etcd. */
  public static final String MEMBER_FLAG = "--enable-pprof";

  private static final long DOWNLOAD_SECONDS_MAX = 60;

  /** The kinds of recordings. */
  public enum Format {
    FLIGHT_RECORDER("/debug/jfr", ".jfr"),
    PPROF("/debug/pprof/profile", ".pprof");

    private final String page;
    private final String extension;

    Format(String page, String extension) {
      this.page = page;
      this.extension = extension;
    }
  }

  private final Path dir;

  /** Creates the directory if it doesn't exist. */
  public Profiler(Path dir) {
    try {
      this.dir = Files.createDirectories(dir);
    } catch (IOException e) {
      throw new ExampleException("--profile: can't create the directory " + dir + ": " + e, e);
    }
  }

  /** Runs a round, and writes the share of each thread pool in the members' CPU time to {@code NAME-threads.txt}. */
  public void writeThreadShares(String name, LocalCluster cluster, Runnable round) {
    List<Long> pids = cluster.members().stream().map(m -> cluster.process(m).pid()).toList();
    try {
      long microsBefore = cpuMicros(pids);
      ThreadUsage before = ThreadUsage.of(pids);
      round.run();
      String shares =
          ThreadShares.format(ThreadUsage.of(pids).since(before), cpuMicros(pids) - microsBefore);
      Files.writeString(dir.resolve(name + "-threads.txt"), shares);
    } catch (IOException e) {
      throw new ExampleException("can't write the threads' CPU time for " + name + ": " + e, e);
    }
  }

  private static long cpuMicros(List<Long> pids) throws IOException {
    return Usage.of(pids)
        .orElseThrow(() -> new IOException("a member has exited, or this system isn't Linux"))
        .cpuMicros();
  }

  /**
   * Runs a round while each member records itself, and writes the recordings to {@code NAME-MEMBER.jfr} or {@code .pprof}.
   *
   * @param duration the length of the recordings, which is rounded up to seconds
   * @return false if the members have no profiler, like those of the native package
   */
  public boolean record(
      String name, LocalCluster cluster, Format format, Duration duration, Runnable round) {
    long seconds = duration.plusMillis(999).toSeconds();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    List<MemberSpec> members = cluster.members();
    List<CompletableFuture<HttpResponse<byte[]>>> responses =
        members.stream()
            .map(member -> URI.create(member.clientUrl() + format.page + "?seconds=" + seconds))
            .map(uri -> HttpRequest.newBuilder(uri).build())
            .map(request -> http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray()))
            .toList();
    round.run();
    for (int i = 0; i < members.size(); i++) {
      Path file = dir.resolve(name + "-" + members.get(i).name() + format.extension);
      try {
        HttpResponse<byte[]> response =
            responses.get(i).orTimeout(seconds + DOWNLOAD_SECONDS_MAX, TimeUnit.SECONDS).join();
        if (response.statusCode() == HttpURLConnection.HTTP_NOT_IMPLEMENTED) {
          return false;
        }
        Files.write(file, bodyOf(response));
      } catch (IOException | CompletionException e) {
        throw new ExampleException("can't record " + file + ": " + e.getMessage(), e);
      }
    }
    return true;
  }

  private static byte[] bodyOf(HttpResponse<byte[]> response) throws IOException {
    if (response.statusCode() != HttpURLConnection.HTTP_OK) {
      String text = new String(response.body(), StandardCharsets.UTF_8).strip();
      throw new IOException(response.uri() + " returned " + response.statusCode() + ": " + text);
    }
    return response.body();
  }
}
