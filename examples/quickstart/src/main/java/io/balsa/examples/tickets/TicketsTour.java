package io.balsa.examples.tickets;

import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.server.ClusterStatus;
import io.balsa.raft.server.RaftClient;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Runs {@link TicketServer} on three processes in a temporary directory, and kills the leader between two tickets. */
public final class TicketsTour {
  private static final List<String> HOSTS = List.of("n1", "n2", "n3");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final Path directory = Trees.temporary("balsa-tickets-");
  private final String seeds =
      HOSTS.stream()
          .map(name -> name + "=" + FreePorts.HOST + ":" + FreePorts.take())
          .collect(Collectors.joining(","));
  private final Map<String, Process> servers = new ConcurrentHashMap<>();

  private TicketsTour() {}

  public static void main(String[] args) {
    if (args.length > 0) {
      System.out.println(
          "Usage: tickets\nStarts three servers, draws a ticket, kills the leader, draws another, and cleans up.");
      System.exit(args[0].equals("--help") ? 0 : 2);
    }
    run(System.out);
  }

  static void run(PrintStream out) {
    TicketsTour tour = new TicketsTour();
    ExitHook hook = new ExitHook("tickets-exit", tour::cleanUp);
    hook.register();
    try {
      tour.show(out);
    } finally {
      hook.remove();
      tour.cleanUp();
    }
  }

  private void show(PrintStream out) {
    out.println("starting " + seeds);
    HOSTS.forEach(this::start);
    ClusterStatus status;
    try (RaftClient installer = RaftClient.builder(seeds).timeout(PATIENCE).connect()) {
      installer.admin().bootstrap();
      installer.admin().awaitReady(PATIENCE);
      status = installer.admin().status();
    }
    out.println(status + "\n");
    out.println("ticket " + TicketClient.draw(seeds));

    String leader =
        status.groups().stream()
            .filter(group -> group.name().equals("tickets"))
            .flatMap(group -> group.leader().stream())
            .findAny()
            .orElse("n1");
    out.println("killing " + leader);
    kill(Objects.requireNonNull(servers.get(leader)));
    out.println("ticket " + TicketClient.draw(seeds));
  }

  private void start(String name) {
    List<String> command =
        List.of(
            System.getProperty("java.home") + "/bin/java",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Dlogback.configurationFile=io/balsa/kv/testkit/logback.xml",
            "-cp",
            System.getProperty("java.class.path"),
            TicketServer.class.getName(),
            name,
            directory.resolve(name).toString(),
            seeds);
    servers.put(name, Programs.start(directory.resolve(name + ".log"), command, Map.of()));
  }

  private static void kill(Process server) {
    server.destroyForcibly().onExit().join();
  }

  private void cleanUp() {
    servers.values().forEach(TicketsTour::kill);
    Trees.delete(directory);
  }
}
