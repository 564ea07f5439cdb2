package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.session.SessionResult;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** README.md and the pages in docs quote code that compiles and works. */
class ReadmeTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String LOCKS = "test/java/io/balsa/examples/readme/LocksExample.java";
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");
  private static final String PAGES = Trees.unchecked(ReadmeTest::pages);

  @ParameterizedTest
  @CsvSource({
    "embedding, main/java/io/balsa/examples/readme/EmbeddingExample.java",
    "state-machine, main/java/io/balsa/examples/readme/EmbeddingExample.java",
    "session, main/java/io/balsa/examples/readme/SessionExample.java",
    "orders, main/java/io/balsa/examples/readme/OrdersExample.java",
    "orders-host, main/java/io/balsa/examples/readme/OrdersExample.java",
    "orders-call, main/java/io/balsa/examples/readme/OrdersExample.java",
    "memory-server, test/java/io/balsa/examples/readme/OrdersTest.java",
    "s3, main/java/io/balsa/examples/readme/BackupExample.java",
    "verify-archive, main/java/io/balsa/examples/readme/BackupExample.java",
    "events-publish, test/java/io/balsa/examples/readme/EventsExample.java",
    "events-follow, test/java/io/balsa/examples/readme/EventsExample.java",
    "second-release, test/java/io/balsa/examples/readme/NewVersionTest.java",
    "second-version, test/java/io/balsa/examples/readme/NewVersionTest.java",
    "import-declare, test/java/io/balsa/examples/readme/ImportTest.java",
    "import-object, test/java/io/balsa/examples/readme/ImportTest.java",
    "import-rows, test/java/io/balsa/examples/readme/ImportTest.java",
    "read-former-object, test/java/io/balsa/examples/readme/FormerReplicaTest.java",
    "locks-lock, " + LOCKS,
    "locks-semaphore, " + LOCKS,
    "locks-election, " + LOCKS,
    "follow-log, main/java/io/balsa/examples/readme/CounterCopy.java",
    "ledger, main/java/io/balsa/examples/ledger/Ledger.java",
    "ledger-service, main/java/io/balsa/examples/ledger/LedgerService.java",
    "ledger-simulation, test/java/io/balsa/examples/ledger/LedgerTest.java",
    "job-queue, main/java/io/balsa/examples/jobs/JobQueue.java",
    "jobs, main/java/io/balsa/examples/jobs/Jobs.java",
    "job-worker, main/java/io/balsa/examples/jobs/JobService.java",
    "job-leader, main/java/io/balsa/examples/jobs/JobService.java",
    "job-simulation, test/java/io/balsa/examples/jobs/JobQueueTest.java",
    "job-upgrade, test/java/io/balsa/examples/jobs/JobQueueTest.java",
    "priorities, main/java/io/balsa/examples/readme/MembershipExample.java",
    "witness, main/java/io/balsa/examples/readme/MembershipExample.java",
    "store-test, test/java/io/balsa/examples/readme/InventoryTest.java",
    "tls, main/java/io/balsa/examples/readme/TlsExample.java",
    "simulation, test/java/io/balsa/examples/readme/CounterSimulationTest.java"
  })
  void pageQuotesCompiledCode(String region, Path source) throws IOException {
    Path root = Trees.repository();
    String example = Files.readString(root.resolve("examples/quickstart/src").resolve(source));

    String quoted = between(PAGES, "<!-- example:" + region + " -->\n```java\n", "```");
    String compiled = between(example, "// example:" + region + "\n", "  // example:end");

    assertThat(quoted).isEqualTo(compiled.stripTrailing().stripIndent() + "\n");
  }

  /** Checks that the tutorial quotes these source files completely, except for their package, which it omits. */
  @ParameterizedTest
  @CsvSource({"Tickets.java", "TicketCounter.java", "TicketServer.java", "TicketClient.java"})
  void tutorialQuotesCompiledFiles(String file) throws IOException {
    Path sources =
        Trees.repository().resolve("examples/quickstart/src/main/java/io/balsa/examples/tickets");
    String quoted = between(PAGES, "<!-- file:src/main/java/" + file + " -->\n```java\n", "```");
    assertThat(sources.resolve(file)).hasContent("package io.balsa.examples.tickets;\n\n" + quoted);
  }

  /** The pages must show the imports of their examples, for readers without an IDE. The examples' own types need none. */
  @ParameterizedTest
  @CsvSource({
    "embedding state-machine, main/java/io/balsa/examples/readme/EmbeddingExample.java",
    "session, main/java/io/balsa/examples/readme/SessionExample.java",
    "simulation, test/java/io/balsa/examples/readme/CounterSimulationTest.java",
    "events-publish events-follow, test/java/io/balsa/examples/readme/EventsExample.java",
    "store-test, test/java/io/balsa/examples/readme/InventoryTest.java",
    "orders orders-host orders-call, main/java/io/balsa/examples/readme/OrdersExample.java",
    "follow-log, main/java/io/balsa/examples/readme/CounterCopy.java",
    "ledger, main/java/io/balsa/examples/ledger/Ledger.java",
    "job-simulation, test/java/io/balsa/examples/jobs/JobQueueTest.java",
    "s3 verify-archive, main/java/io/balsa/examples/readme/BackupExample.java",
    "second-release second-version, test/java/io/balsa/examples/readme/NewVersionTest.java",
    "priorities witness, main/java/io/balsa/examples/readme/MembershipExample.java",
    "tls, main/java/io/balsa/examples/readme/TlsExample.java"
  })
  void pageListsTheImportsOfItsExamples(String regions, Path source) throws IOException {
    Path root = Trees.repository();
    List<String> names = List.of(regions.split(" "));
    String code =
        names.stream()
            .map(region -> between(PAGES, "<!-- example:" + region + " -->\n```java\n", "```"))
            .collect(Collectors.joining());
    List<String> imports =
        Files.readAllLines(root.resolve("examples/quickstart/src").resolve(source)).stream()
            .filter(line -> line.startsWith("import ") && !line.contains("io.balsa.examples"))
            .filter(
                line -> uses(code, line.substring(line.lastIndexOf('.') + 1, line.length() - 1)))
            .toList();

    String last = names.get(names.size() - 1);
    assertThat(between(PAGES, "<!-- imports:" + last + " -->\n```java\n", "```").lines())
        .containsExactlyElementsOf(imports);
  }

  /** Returns the text of the README and of all pages. */
  private static String pages() throws IOException {
    Path root = Trees.repository();
    StringBuilder text = new StringBuilder(Files.readString(root.resolve("README.md")));
    try (Stream<Path> files = Files.walk(root.resolve("docs"))) {
      for (Path page : files.filter(file -> file.toString().endsWith(".md")).toList()) {
        text.append(Files.readString(page));
      }
    }
    return text.toString();
  }

  private static boolean uses(String code, String name) {
    return Pattern.compile("\\b" + Pattern.quote(name) + "\\b").matcher(code).find();
  }

  /**
   * Checks that the Javadoc of a package quotes a compiled example. There, the example's comments are line comments, because a
   * block comment can't contain another one.
   */
  @ParameterizedTest
  @CsvSource({
    "raft-core/core/src/main/java/io/balsa/raft, embedding,"
        + " main/java/io/balsa/examples/readme/EmbeddingExample.java",
    "raft-core/core/src/main/java/io/balsa/raft/spi, state-machine,"
        + " main/java/io/balsa/examples/readme/EmbeddingExample.java",
    "raft-core/core/src/main/java/io/balsa/raft/session, session,"
        + " main/java/io/balsa/examples/readme/SessionExample.java",
    "raft-transport-netty/src/main/java/io/balsa/raft/transport/netty, tls,"
        + " main/java/io/balsa/examples/readme/TlsExample.java",
    "raft-core/testkit/src/main/java/io/balsa/raft/testkit/simulator, simulation,"
        + " test/java/io/balsa/examples/readme/CounterSimulationTest.java"
  })
  void packagePageQuotesCompiledCode(Path directory, String region, Path source)
      throws IOException {
    Path root = Trees.repository();
    String page = Files.readString(root.resolve(directory).resolve("package-info.java"));
    String example = Files.readString(root.resolve("examples/quickstart/src").resolve(source));

    String quoted = between(page, " * <pre>{@code\n", " * }</pre>");
    String compiled = between(example, "// example:" + region + "\n", "  // example:end");

    assertThat(quoted.replaceAll("(?m)^ \\* ?", ""))
        .isEqualTo(
            compiled.stripTrailing().stripIndent().replaceAll("/\\*\\* (.*) \\*/", "// $1") + "\n");
  }

  @Test
  void embeddedCounterReplicates(@TempDir Path dir) {
    List<Integer> ports = FreePorts.take(3);
    Map<NodeId, InetSocketAddress> addresses =
        Map.of(N1, address(ports.get(0)), N2, address(ports.get(1)), N3, address(ports.get(2)));
    Counter counter = new Counter();
    Counter counter2 = new Counter();

    try (RaftNode<Long> node = EmbeddingExample.start(counter, N1, addresses, dir.resolve("1"));
        RaftNode<Long> node2 = EmbeddingExample.start(counter2, N2, addresses, dir.resolve("2"));
        RaftNode<Long> node3 =
            EmbeddingExample.start(new Counter(), N3, addresses, dir.resolve("3"))) {
      node.bootstrap();
      List.of(node, node2, node3).forEach(each -> each.awaitLeader(TIMEOUT));

      assertThat(EmbeddingExample.add(node, 5)).isInstanceOf(Outcome.Committed.class);
      assertThat(EmbeddingExample.add(node3, 7)).isInstanceOf(Outcome.Committed.class);

      assertThat(EmbeddingExample.read(node, counter)).isEqualTo(12);
      assertThat(EmbeddingExample.read(node2, counter2)).isEqualTo(12);
    }
  }

  @Test
  void sessionAddsEachAmountOnce() {
    Counter counter = new Counter();
    MemoryNetwork network = new MemoryNetwork();
    try (RaftNode<SessionResult<Long>> node =
        RaftNode.builder(N1, SessionExample.remembering(counter))
            .initialVoters(List.of(N1))
            .transport(network.transport(N1))
            .logStore(new MemoryLogStore())
            .snapshotStore(new MemorySnapshotStore())
            .start()
            .bootstrap()) {
      assertThat(SessionExample.addAll(node, 5, 7)).isEqualTo(12);
      assertThat(SessionExample.addAll(node, 1)).isEqualTo(13);
    }
  }

  private static InetSocketAddress address(int port) {
    return new InetSocketAddress("127.0.0.1", port);
  }

  private static String between(String text, String begin, String end) {
    int from = text.indexOf(begin);
    assertThat(from).as("position of %s", begin).isNotNegative();
    int start = from + begin.length();
    int to = text.indexOf(end, start);
    assertThat(to).as("position of %s", end).isNotNegative();
    return text.substring(start, to);
  }
}
