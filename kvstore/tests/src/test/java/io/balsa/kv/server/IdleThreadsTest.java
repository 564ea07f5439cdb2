package io.balsa.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.client.Lease;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.WatchEvent;
import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("slow")
final class IdleThreadsTest {
  private static final int THREADS_MAX = 14;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Longer than the three seconds after which an idle thread ends. */
  private static final Duration THREAD_RETIREMENT = Duration.ofSeconds(4);

  /** In a thread dump, only Java threads have a number. Those of RocksDB are missing. */
  private static final Pattern JAVA_THREAD = Pattern.compile("(?m)^\"(.*)\" #");

  private static final Pattern OF_JVM =
      Pattern.compile(
          "Reference Handler|Finalizer|Signal Dispatcher|Common-Cleaner|C. CompilerThread.*|.* [Tt]hread");

  @Test
  void memberOnTwoProcessorsKeepsFewThreadsAfterServingCalls(@TempDir Path dir) {
    try (Cluster cluster = TestClusters.balsaProcesses(dir, 3, List.of("--enable-pprof"))) {
      for (ClusterMember member : cluster.members()) {
        StoreClient client = member.client();
        CompletableFuture<WatchEvent> event = new CompletableFuture<>();
        client.watch(member.name(), 0, event::complete).join();
        Lease lease = client.grantLease(Duration.ofMinutes(10)).join();
        client.renewLease(lease.id()).join();
        client.put(member.name(), "value", lease).join();
        client.getPrefix("m").join();
        event.join();
        get(member, "/metrics");
      }
      for (ClusterMember member : cluster.members()) {
        if (!Await.holds(PATIENCE, () -> hasFewThreads(member))) {
          assertThat(threads(member)).hasSizeLessThanOrEqualTo(THREADS_MAX);
        }
      }
    }
  }

  /**
   * Leaves the member alone after a high count. A thread dump pauses the JVM, whose periodic tasks then become due together and each
   * take a thread. Frequent dumps would keep those threads from ending.
   */
  private static boolean hasFewThreads(ClusterMember member) {
    boolean hasFew = threads(member).size() <= THREADS_MAX;
    if (!hasFew) {
      Await.pause(THREAD_RETIREMENT);
    }
    return hasFew;
  }

  private static List<String> threads(ClusterMember member) {
    List<String> names =
        JAVA_THREAD
            .matcher(get(member, "/debug/threads"))
            .results()
            .map(thread -> thread.group(1))
            .filter(OF_JVM.asMatchPredicate().negate())
            .toList();
    assertThat(names).contains("balsa-timer");
    return names;
  }

  private static String get(ClusterMember member, String path) {
    try (InputStream body = member.http(path, PATIENCE).getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
