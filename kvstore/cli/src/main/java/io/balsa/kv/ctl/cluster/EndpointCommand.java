package io.balsa.kv.ctl.cluster;

import com.google.protobuf.Message;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.MessageJson;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.MaintenanceGrpc;
import io.balsa.kv.proto.StatusRequest;
import io.balsa.kv.proto.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl endpoint} checks and compares the members at the endpoints. */
@Command(
    name = "endpoint",
    description = "Checks and compares the members at the endpoints.",
    subcommands = HelpCommand.class)
@OutputFormats({
  Printer.Format.simple,
  Printer.Format.json,
  Printer.Format.fields,
  Printer.Format.table
})
public final class EndpointCommand {

  @Command(name = "health", description = "Checks whether each member serves requests.")
  int health(
      @Mixin Client client,
      @Option(names = "--cluster", description = "Check all members of the cluster.")
          boolean isCluster) {
    List<Supplier<HealthCheck>> prepared =
        inParallel(client.endpoints(isCluster), url -> HealthCheck.prepare(client, url));
    List<HealthCheck> results = inParallel(prepared, Supplier::get);
    HealthCheck.print(results, client);
    if (results.stream().anyMatch(result -> !result.isHealthy())) {
      throw new CtlException("unhealthy cluster");
    }
    return 0;
  }

  private static <T, R> List<R> inParallel(List<T> values, Function<T, R> task) {
    List<CompletableFuture<R>> results =
        values.stream()
            .map(value ->
                CompletableFuture.supplyAsync(
                    () -> task.apply(value), EndpointCommand::runInBackground))
            .toList();
    try {
      return results.stream().map(CompletableFuture::join).toList();
    } catch (CompletionException e) {
      throw e.getCause() instanceof CtlException failure ? failure : e;
    }
  }

  /** Runs a health check on its own thread, because each check may block on its member. */
  private static void runInBackground(Runnable task) {
    Thread thread = new Thread(task, "health");
    thread.setDaemon(true);
    thread.start();
  }

  @Command(name = "status", description = "Shows the state of each member.")
  int status(
      @Mixin Client client,
      @Option(names = "--cluster", description = "Show all members of the cluster.")
          boolean isCluster) {
    List<String> urls = client.endpoints(isCluster);
    Map<String, StatusResponse> members =
        ask(client, urls, "status", stub -> stub.status(StatusRequest.getDefaultInstance()));
    StatusText.print(members, client);
    return members.size() == urls.size() ? 0 : CtlException.FAILED;
  }

  @Command(
      name = "hashkv",
      description = "Shows a checksum of all keys and their history on each member.")
  int hashKv(
      @Mixin Client client,
      @Option(names = "--cluster", description = "Ask all members of the cluster.")
          boolean isCluster,
      @Option(
              names = "--rev",
              paramLabel = "REVISION",
              description = "Last revision of the checksum (default: the current one).")
          long revision) {
    List<String> urls = client.endpoints(isCluster);
    Map<String, HashKVResponse> members =
        ask(
            client,
            urls,
            "hash",
            stub -> stub.hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
    client
        .printer()
        .print(
            new TextTable(
                List.of("endpoint", "hash", "hash_revision"),
                members.entrySet().stream()
                    .map(member ->
                        List.of(
                            member.getKey(),
                            Integer.toUnsignedString(member.getValue().getHash()),
                            Long.toString(member.getValue().getHashRevision())))
                    .toList()),
            text ->
                members.forEach((url, response) -> {
                  text.header(response.getHeader());
                  text.text("Endpoint", url);
                  text.value("Hash", Integer.toUnsignedString(response.getHash()));
                  text.value("HashRevision", response.getHashRevision());
                  text.emptyLine();
                }),
            json(members, "HashKV"));
    return members.size() == urls.size() ? 0 : CtlException.FAILED;
  }

  /** Asks each member, and reports those that don't answer. */
  private static <T> Map<String, T> ask(
      Client client,
      List<String> urls,
      String what,
      Function<MaintenanceGrpc.MaintenanceBlockingStub, T> call) {
    Map<String, T> answers = new LinkedHashMap<>();
    for (String url : urls) {
      try {
        answers.put(url, call.apply(client.storeAt(url).maintenance()));
      } catch (StatusRuntimeException e) {
        client
            .err()
            .printf(
                "Failed to get the %s of endpoint %s (%s)%n",
                what, url, CallFailure.describe(e.getStatus()));
      }
    }
    return answers;
  }

  static List<Map<String, Object>> json(Map<String, ? extends Message> members, String name) {
    return members.entrySet().stream()
        .map(member -> {
          Map<String, Object> json = new LinkedHashMap<>();
          json.put("Endpoint", member.getKey());
          json.put(name, MessageJson.of(member.getValue(), false));
          return json;
        })
        .toList();
  }
}
