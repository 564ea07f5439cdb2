package io.balsa.examples.failover;

import io.balsa.kv.testkit.cluster.Cluster;
import io.balsa.kv.testkit.cluster.Routing;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.command.Commands;
import io.balsa.kv.testkit.process.Trees;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line of {@code examples/bin/client-failover}. */
@Command(
    name = "client-failover",
    description = {
      "Compares how clients survive failures of single members, with three members of etcd and then"
          + " with three members of Balsa.",
      "",
      "By default, client libraries for five languages write, read, watch and keep a lease alive"
          + " while random members are killed, paused or cut off from the others. Each client needs"
          + " the tools of its language on the PATH, and is installed with its package manager."
          + " With --leases, etcd's Go client only keeps leases alive while random members are cut"
          + " off."
    },
    usageHelpWidth = 100,
    mixinStandardHelpOptions = true,
    sortOptions = false,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:Balsa caused no errors that etcd didn't cause, and no more leases expired",
      "1:Balsa was worse, or the comparison failed",
      "2:wrong usage"
    },
    footerHeading = "%nEnvironment:%n",
    footer = {"  BALSA_SERVER   another executable of Balsa"})
public final class FailoverMain implements Callable<Integer> {
  private static final int DEFAULT_FAILURES = 10;
  private static final int DEFAULT_CUTS = 50;

  @Option(
      names = "--client",
      paramLabel = "NAME",
      split = ",",
      description = "Run only these clients: clientv3, jetcd, python, rust, npm (default: all).")
  private List<String> clients =
      ClientProgram.compared().stream().map(ClientProgram::toString).toList();

  @Option(
      names = "--leases",
      arity = "0..1",
      fallbackValue = "5,8",
      paramLabel = "TTL,…",
      description =
          "Compare how many leases with these TTLs in seconds expire (default: ${FALLBACK-VALUE}).")
  private @Nullable String leases;

  @Option(
      names = "--failures",
      paramLabel = "N",
      description = "The number of failures (default: 10, or 50 with --leases).")
  private @Nullable Integer failures;

  @Option(
      names = "--seed",
      paramLabel = "S",
      description = "Determines which members fail, how and when (default: random).")
  private long seed = ThreadLocalRandom.current().nextLong(1_000_000);

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Keep the installed clients and the members' logs in this directory (default: a temporary"
              + " directory).")
  private @Nullable Path dir;

  @Spec private CommandSpec command = CommandSpec.create();

  FailoverMain() {}

  public static void main(String[] args) {
    Commands.executeAndExit(new FailoverMain(), args);
  }

  /** The stores to compare, and the settings of both runs. */
  record Plan(Map<String, ServerProgram> servers, Path dir, int failures, long seed) {
    static final int MEMBERS = 3;

    /** Starts a new cluster of one of the stores, with links that can be cut. */
    Cluster start(String store) {
      Trees.delete(dir.resolve(store));
      return Cluster.of(Objects.requireNonNull(servers.get(store)))
          .size(MEMBERS)
          .dir(dir.resolve(store))
          .routing(Routing.BY_SOCKET_OWNER)
          .start();
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    List<ClientProgram> programs = clients.stream().map(this::program).toList();
    List<Integer> ttls = leases == null ? List.of() : ttls(leases);
    int count = failures != null ? failures : ttls.isEmpty() ? DEFAULT_FAILURES : DEFAULT_CUTS;
    if (count < 1) {
      throw invalid("--failures must be at least 1, not " + count);
    }
    Map<String, ServerProgram> servers = new LinkedHashMap<>();
    servers.put("etcd", ServerProgram.etcd());
    servers.put("balsa", ServerProgram.balsa());
    Path work = dir == null ? Trees.temporary("client-failover-") : Trees.create(dir);
    try {
      Plan plan = new Plan(servers, work.toAbsolutePath(), count, seed);
      PrintWriter out = command.commandLine().getOut();
      boolean passed =
          ttls.isEmpty()
              ? new ClientComparison(plan, out).run(programs)
              : new LeaseComparison(plan, out).run(ttls);
      return passed ? 0 : 1;
    } finally {
      if (dir == null) {
        Trees.delete(work);
      }
    }
  }

  private ClientProgram program(String name) {
    return ClientProgram.compared().stream()
        .filter(program -> program.toString().equals(name))
        .findFirst()
        .orElseThrow(() -> invalid("--client: there is no client '" + name + "'"));
  }

  private List<Integer> ttls(String text) {
    try {
      List<Integer> ttls = Arrays.stream(text.split(",")).map(Integer::valueOf).toList();
      if (ttls.stream().allMatch(ttl -> ttl > 0)) {
        return ttls;
      }
    } catch (NumberFormatException e) {
      throw invalid("--leases: '" + text + "' isn't a list of seconds, such as 5,8");
    }
    throw invalid("--leases: TTLs must be at least 1, not " + text);
  }

  private ParameterException invalid(String message) {
    return new ParameterException(command.commandLine(), message);
  }
}
