package io.balsa.examples.service;

import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command line of an example application: a command to run a host, and the commands of its clients. */
public final class ServiceMain {
  private final String name;
  private final Consumer<RaftServer.Builder> host;
  private final Map<String, BiConsumer<RaftClient, List<String>>> commands = new LinkedHashMap<>();

  public ServiceMain(String name, Consumer<RaftServer.Builder> host) {
    this.name = name;
    this.host = host;
  }

  /** Adds a command that prints its result. Its usage has a word for each argument, as in {@code set KEY VALUE}. */
  public ServiceMain call(String usage, BiFunction<RaftClient, List<String>, Object> action) {
    commands.put(usage, (client, args) -> System.out.println(action.apply(client, args)));
    return this;
  }

  /** Adds a command that keeps its client connected after the action, until the process is stopped. */
  public ServiceMain stay(String usage, BiConsumer<RaftClient, List<String>> action) {
    commands.put(usage, action.andThen((client, args) -> client.closing().join()));
    return this;
  }

  public void run(String... args) {
    try {
      execute(List.of(args));
    } catch (RuntimeException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  private void execute(List<String> args) {
    if (args.equals(List.of("--help"))) {
      System.out.println(usage());
    } else if (matches("serve NAME DIRECTORY", args)) {
      RaftServer.Builder builder =
          RaftServer.builder(args.get(2), Path.of(args.get(3)), args.get(0));
      host.accept(builder.allowAdministration(certificate -> true)); // only in a trusted network
      Runtime.getRuntime().addShutdownHook(new Thread(builder.start()::close));
      System.out.println(args.get(2) + " is running");
    } else {
      var command =
          commands.entrySet().stream()
              .filter(each -> matches(each.getKey(), args))
              .findAny()
              .orElseThrow(() -> new IllegalArgumentException(usage()));
      RaftClient client = RaftClient.connect(args.get(0));
      Runtime.getRuntime().addShutdownHook(new Thread(client::close));
      command.getValue().accept(client, args.subList(2, args.size()));
      System.exit(0);
    }
  }

  private static boolean matches(String usage, List<String> args) {
    List<String> words = List.of(usage.split(" "));
    return args.size() == 1 + words.size() && args.get(1).equals(words.get(0));
  }

  private String usage() {
    return Stream.concat(Stream.of("serve NAME DIRECTORY"), commands.keySet().stream())
        .map(usage -> name + " SEEDS " + usage)
        .collect(
            Collectors.joining(
                "\n       ",
                "usage: ",
                "\nSEEDS look like n1=a:7000,n2=b:7000,n3=c:7000. New hosts wait for: raft-admin SEEDS bootstrap"));
  }
}
