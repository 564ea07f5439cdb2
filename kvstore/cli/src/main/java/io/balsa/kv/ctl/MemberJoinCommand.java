package io.balsa.kv.ctl;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreClient;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.ctl.client.Invocation;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.members.MemberUrls;
import io.balsa.kv.model.MemberId;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.Member;
import io.balsa.kv.proto.MemberAddRequest;
import io.balsa.kv.server.directory.DataDirectory;
import io.balsa.raft.file.disk.Disk;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code balsactl member join} prepares the first start of a member: adds it to the running cluster. */
@Command(
    name = "join",
    description = {
      "Prepares the first start of a member: adds it to the running cluster.",
      "Prints the settings for this start as environment variables."
    },
    footer = {
      "",
      """
      Run it before every start of a member, with the member's own settings. If the member has \
      data, or is already in the member list, nothing is changed. The defaults of the options are \
      the server's environment variables, such as ETCD_NAME, and the file in ETCD_CONFIG_FILE.\
      """
    })
final class MemberJoinCommand implements Callable<Integer> {
  private static final Duration UNSTABLE_MAX = Duration.ofSeconds(30);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  @Option(names = "--name", description = "Name of the member.")
  private String name = "";

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL,...",
      description = "URLs at which the other members reach this member.")
  private String peerUrls = "";

  @Option(names = "--data-dir", paramLabel = "DIR", description = "Data directory of the member.")
  private String dataDir = "";

  @Mixin private Endpoint endpoint = new Endpoint();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws InterruptedException {
    name = orSetting(name, "name");
    peerUrls = orSetting(peerUrls, "initial-advertise-peer-urls");
    dataDir = orSetting(dataDir, "data-dir");
    if (DataDirectory.hasData(Path.of(dataDir))) {
      if (DataDirectory.isRemoved(Disk.ofSystem(), Path.of(dataDir))) {
        throw new CtlException(
            dataDir
                + " belongs to a member that was removed from its cluster. Empty the directory, and repeat this command");
      }
      log("member " + name + " has data in " + dataDir + "; nothing to prepare");
      return BalsaCtl.SUCCESS;
    }
    List<String> urls;

    try {
      urls = MemberUrls.texts(MemberUrls.parse("initial-advertise-peer-urls", peerUrls));

    } catch (UsageException e) {
      throw new CtlException(String.valueOf(e.getMessage()));
    }
    List<String> failures = new ArrayList<>();
    for (String url : endpoint.all()) {
      try (StoreClient store = endpoint.open(url)) {
        Optional<List<Member>> members =
            members(store, failure -> failures.add(url + ": " + failure));
        if (members.isPresent()) {
          join(store, members.get(), urls);
          return BalsaCtl.SUCCESS;
        }
      }
    }
    throw new CtlException(
        "no cluster responds ("
            + String.join("; ", failures)
            + "). Repeat this command when the cluster is running");
  }

  /** Returns the member list; empty if the asked member can't be reached or has no leader. Throws if it rejects the call. */
  private static Optional<List<Member>> members(StoreClient store, Consumer<String> onUnavailable) {
    try {
      return Optional.of(store.members());
    } catch (StatusRuntimeException e) {
      if (!StoreErrors.isUnavailable(e)) {
        throw e;
      }
      onUnavailable.accept(CallFailure.describe(e.getStatus()));
      return Optional.empty();
    }
  }

  private void join(StoreClient store, List<Member> current, List<String> urls)
      throws InterruptedException {
    Optional<Member> listed =
        current.stream()
            .filter(member -> sorted(member.getPeerURLsList()).equals(sorted(urls)))
            .findFirst();
    if (listed.isEmpty()) {
      List<Member> members = add(store, urls);
      log("added member " + name + " to the cluster, which now has " + members.size() + " members");
      print(flag(members, urls));
      return;
    }
    // Succeed even if the member has lost its data: the server decides whether it may be refilled.
    log("member " + name + " is already in the member list");
    print(flag(current, urls));
  }

  /** Adds a voter and returns all members. Members that have just started, or just been added, refuse this for some seconds. */
  private List<Member> add(StoreClient store, List<String> urls) throws InterruptedException {
    MemberAddRequest request = MemberAddRequest.newBuilder().addAllPeerURLs(urls).build();
    long start = System.nanoTime();
    for (int attempt = 0; ; attempt++) {
      try {
        return store.cluster().memberAdd(request).getMembersList();
      } catch (StatusRuntimeException e) {
        if (!StoreErrors.is(e, KvError.UNHEALTHY_CLUSTER)
            || System.nanoTime() - start >= UNSTABLE_MAX.toNanos()) {
          throw e;
        }
      }
      if (attempt == 0) {
        log("waiting until the members have been connected for five seconds");
      }
      Pause.of(RETRY_INTERVAL);
    }
  }

  /** Returns the value of {@code --initial-cluster}, in which the names of the other members have no meaning. */
  private String flag(List<Member> members, List<String> ownUrls) {
    Map<String, List<String>> byName = new LinkedHashMap<>();
    byName.put(name, ownUrls);
    for (Member member : members) {
      if (!sorted(member.getPeerURLsList()).equals(sorted(ownUrls))) {
        boolean isUsable =
            member.getName().matches("[^,=]+")
                && UserText.line(member.getName()).equals(member.getName())
                && !byName.containsKey(member.getName());
        byName.put(
            isUsable ? member.getName() : new MemberId(member.getID()).toString(),
            member.getPeerURLsList());
      }
    }
    return byName.entrySet().stream()
        .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
        .collect(Collectors.joining(","));
  }

  private static List<String> sorted(List<String> urls) {
    return urls.stream().sorted().toList();
  }

  private String orSetting(String option, String flag) {
    return Optional.of(option)
        .filter(value -> !value.isEmpty())
        .or(() -> Invocation.of(command).memberSettings().given(flag))
        .orElseThrow(() ->
            new CtlException(
                "--%s is required, or the variable ETCD_%s"
                    .formatted(flag, flag.toUpperCase(Locale.ROOT).replace('-', '_'))));
  }

  /** Prints to stderr, because scripts read the variables from stdout. */
  private void log(String line) {
    command.commandLine().getErr().println(line);
  }

  private void print(String members) {
    PrintWriter out = command.commandLine().getOut();
    out.println("ETCD_INITIAL_CLUSTER_STATE=existing");
    out.println("ETCD_INITIAL_CLUSTER='" + members.replace("'", "'\\''") + "'");
  }
}
