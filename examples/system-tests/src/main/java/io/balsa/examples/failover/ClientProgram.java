package io.balsa.examples.failover;

import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Trees;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** A program that uses a client library of etcd. Its sources are resources of this package. */
enum ClientProgram {
  CLIENTV3(
      List.of("go"),
      List.of("main.go"),
      List.of(
          "go mod init client", "go get go.etcd.io/etcd/client/v3@v3.7.4", "go build -o client"),
      "client"),
  JETCD(List.of(), List.of(), List.of(), "java"),
  PYTHON(
      List.of("python3"),
      List.of("client.py"),
      List.of("python3 -m venv venv", "venv/bin/pip install --quiet cslab-etcd3==0.12.1"),
      "venv/bin/python client.py"),
  RUST(
      List.of("cargo", "protoc"),
      List.of("Cargo.toml", "src/main.rs"),
      List.of("cargo build --quiet"),
      "target/debug/client"),
  NPM(
      List.of("node", "npm"),
      List.of("package.json", "client.js"),
      List.of("npm install --silent"),
      "node client.js"),

  /** Keeps leases alive, but doesn't belong to the compared clients. */
  LEASES(CLIENTV3.tools, CLIENTV3.sources, CLIENTV3.installation, CLIENTV3.start);

  private final List<String> tools;
  private final List<String> sources;
  private final List<String> installation;
  private final String start;

  /**
   * @param tools the programs that must be on the PATH
   * @param installation commands that run in the directory with the sources
   * @param start the command that starts the program in this directory
   */
  ClientProgram(List<String> tools, List<String> sources, List<String> installation, String start) {
    this.tools = tools;
    this.sources = sources;
    this.installation = installation;
    this.start = start;
  }

  static List<ClientProgram> compared() {
    return List.of(CLIENTV3, JETCD, PYTHON, RUST, NPM);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the tools that aren't on the PATH. */
  List<String> missingTools() {
    return tools.stream().filter(tool -> Programs.onPath(tool).isEmpty()).toList();
  }

  /** Installs the program and its libraries in a subdirectory, unless an earlier run has done so. */
  void install(Path parent) {
    Path dir = parent.resolve(toString());
    Path installed = dir.resolve(".installed");
    if (Files.exists(installed)) {
      return;
    }
    Trees.delete(dir);
    Trees.create(dir);
    for (String source : sources) {
      Trees.replace(dir.resolve(source), Trees.resource(getClass(), this + "/" + source));
    }
    for (String command : installation) {
      ProcessBuilder step = new ProcessBuilder(words(command, dir)).directory(dir.toFile());
      step.environment().put("GOWORK", "off");
      var unused = Programs.run(step, "");
    }
    Trees.replace(installed, "");
  }

  /** Returns the command that starts the installed program, without arguments. */
  ProcessBuilder command(Path parent) {
    if (this == JETCD) {
      return new ProcessBuilder(
          ProcessHandle.current().info().command().orElse("java"),
          "-Xmx128m",
          "-XX:TieredStopAtLevel=1",
          "-Dlogback.configurationFile=" + System.getProperty("logback.configurationFile"),
          "-cp",
          System.getProperty("java.class.path"),
          JetcdClient.class.getName());
    }
    Path dir = parent.resolve(toString());
    return new ProcessBuilder(words(start, dir)).directory(dir.toFile());
  }

  /** Splits a command at its spaces. A program that isn't on the PATH is a file in the directory. */
  private static List<String> words(String command, Path dir) {
    List<String> words = new ArrayList<>(List.of(command.split(" ")));
    String program = words.get(0);
    if (program.contains(File.separator) || Programs.onPath(program).isEmpty()) {
      words.set(0, dir.resolve(program).toString());
    }
    return words;
  }
}
