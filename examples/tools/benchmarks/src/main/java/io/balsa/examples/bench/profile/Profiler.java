package io.balsa.examples.bench.profile;

import io.balsa.examples.bench.measure.ThreadUsage;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Writes the profiles of a cluster's members to a directory. The members need {@link #MEMBER_FLAG}. Single-threaded.
 *
 * <p>A round runs the action that it receives when its load begins, so that profiles don't include its preparations.
 */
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

  /** Creates the directory if it doesn't exist, and checks that it is writable. */
  public Profiler(Path dir) {
    if (Files.exists(dir) && !Files.isDirectory(dir)) {
      throw new HarnessException("--profile: " + dir + " isn't a directory");
    }
    try {
      this.dir = Files.createDirectories(dir);
      Files.delete(Files.createTempFile(dir, "profile", null));
    } catch (IOException e) {
      throw new HarnessException("--profile: can't write to " + dir + ": " + e, e);
    }
  }

  /** Runs a round, and writes the share of each thread pool in the members' CPU time to {@code NAME-threads.txt}. */
  public void writeThreadShares(String name, Cluster cluster, Consumer<Runnable> round) {
    List<Long> pids = cluster.members().stream().map(m -> m.process().pid()).toList();
    AtomicReference<ThreadUsage> start = new AtomicReference<>();
    round.accept(() -> start.set(usageOf(pids)));
    ThreadUsage before = Objects.requireNonNull(start.get(), "the load hasn't begun");
    ThreadUsage after = usageOf(pids);
    Path file = dir.resolve(name + "-threads.txt");
    try {
      Files.writeString(
          file,
          ThreadShares.format(after.since(before), after.totalMicros() - before.totalMicros()));
    } catch (IOException e) {
      throw new HarnessException("can't write " + file + ": " + e, e);
    }
  }

  private static ThreadUsage usageOf(List<Long> pids) {
    try {
      return ThreadUsage.of(pids);
    } catch (IOException e) {
      throw new HarnessException("can't read the CPU time of the members' threads: " + e, e);
    }
  }

  /**
   * Runs a round while each member records itself, and writes the recordings to {@code NAME-MEMBER.jfr} or {@code .pprof}.
   *
   * @param duration the length of the recordings, which is rounded up to seconds
   * @return false if the members have no profiler
   */
  public boolean record(
      String name, Cluster cluster, Format format, Duration duration, Consumer<Runnable> round) {
    long seconds = duration.plusMillis(999).toSeconds();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    List<ClusterMember> members = cluster.members();
    List<CompletableFuture<HttpResponse<byte[]>>> responses = new ArrayList<>();
    round.accept(
        () -> {
          for (ClusterMember member : members) {
            URI page = URI.create(member.clientUrl() + format.page + "?seconds=" + seconds);
            responses.add(
                http.sendAsync(
                    HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.ofByteArray()));
          }
        });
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
        throw new HarnessException("can't record " + file + ": " + e.getMessage(), e);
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
