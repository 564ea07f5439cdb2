package io.balsa.examples.chaos.limits;

import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.cluster.ServerProgram;
import io.balsa.kv.testkit.process.Await;
import io.balsa.kv.testkit.process.ExitHook;
import io.balsa.kv.testkit.process.HarnessException;
import io.balsa.kv.testkit.process.ProcessRef;
import io.balsa.kv.testkit.process.Programs;
import io.balsa.kv.testkit.process.Startup;
import io.balsa.kv.testkit.process.Trees;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A member's process and disks, as Linux and the JVM show them. */
public record Machine(ClusterMember member) {
  /**
   * A shell command that pipes the server's output through grep, which {@link #blockOutput} can pause. grep also drops the empty
   * lines with which that method fills the pipe.
   */
  private static final String THROUGH_PIPE =
      "ulimit -c 0; exec \"$@\" > >(exec grep -a --line-buffered .) 2>&1";

  /** Returns the server with the heap of the smallest supported container, and with an output that can be blocked. */
  static ServerProgram program(ServerProgram server, Path dir) {
    List<String> command =
        new ArrayList<>(List.of("bash", "-c", "cd \"$0\"; " + THROUGH_PIPE, dir.toString()));
    // The server runs in dir, because a JVM that crashes writes its reports to the working
    // directory.
    command.add(server.executable().toAbsolutePath().toString());
    return new ServerProgram(command, Map.of("BALSA_HEAP", "32m"));
  }

  public Path dataDisk() {
    return member.dir().resolve("data-disk");
  }

  public Path logDisk() {
    return member.dir().resolve("log-disk");
  }

  public List<String> flags() {
    return List.of(
        "--data-dir=" + dataDisk().resolve("data"), "--wal-dir=" + logDisk().resolve("log"));
  }

  /** Lowers a soft limit of the process, named as by prlimit. Returns the action that restores it. */
  Runnable limit(String resource, long value) {
    String before =
        run("prlimit", "--pid", pid(), "--" + resource, "--output=SOFT", "--noheadings").strip();
    run("prlimit", "--pid", pid(), "--" + resource + "=" + value + ":");
    return () -> {
      try {
        if (member.isRunning()) {
          run("prlimit", "--pid", pid(), "--" + resource + "=" + before + ":");
        }
      } catch (HarnessException e) {
        member.awaitExit(); // Only a process that has just exited explains the failure.
      }
    };
  }

  /** Blocks the member's log output: pauses the process that reads it, and fills the pipe. Returns the action that unblocks it. */
  Runnable blockOutput() {
    ProcessHandle child =
        member.process().live().orElseThrow().children().findFirst().orElseThrow();
    ProcessRef reader = new ProcessRef(child.pid(), child.info().startInstant().orElseThrow());
    ExitHook hook = new ExitHook("end-reader", reader::kill);
    hook.register();
    reader.pause();
    Await.until("the reader has stopped", Startup.PATIENCE, reader::isPaused);
    // Fill the pipe. The "!" inverts the exit code, because dd fails once the pipe is full.
    run("sh", "-c", "! yes '' | dd bs=1 count=2M oflag=nonblock of=" + proc("fd/2"));
    return () -> {
      reader.resume();
      hook.remove();
    };
  }

  /** Returns whether {@code /livez} answers with 200. Asks on a new connection, as the kubelet does. */
  boolean passesLivenessProbe() {
    HttpRequest probe =
        HttpRequest.newBuilder(URI.create(member.clientUrl() + "/livez"))
            .timeout(Startup.PATIENCE)
            .build();
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .build()
        .sendAsync(probe, BodyHandlers.discarding())
        .thenApply(response -> response.statusCode() == 200)
        .exceptionally(failure -> false)
        .join();
  }

  /** Returns a size from the status of the process, such as {@code RssAnon}. */
  public long statusBytes(String field) {
    return number(Trees.unchecked(() -> Files.readString(proc("status"))), field + ":\\s+(\\d+) kB")
        << 10;
  }

  /** Collects the garbage, and returns the size of the remaining objects. Leaves their histogram in {@code heap.txt}. */
  public long liveHeapBytes() {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    String histogram =
        run(
            jcmd,
            "-J-XX:TieredStopAtLevel=1",
            "-J-Dsun.tools.attach.attachTimeout=60000",
            pid(),
            "GC.class_histogram");
    Trees.replace(member.dir().resolve("heap.txt"), histogram);
    return number(histogram, "Total +\\d+ +(\\d+)");
  }

  public long descriptors() {
    return descriptorsByKind().values().stream().mapToLong(count -> count).sum();
  }

  /**
   * Counts the open file descriptors by target, with each number in the target replaced by N. Omits the first descriptor of each
   * existing data file, because it is no leak.
   */
  Map<String, Long> descriptorsByKind() {
    Set<Path> seen = new HashSet<>();
    Map<String, Long> kinds = new TreeMap<>();
    for (Path file :
        list(proc("fd").toFile()).stream().flatMap(fd -> target(fd).stream()).toList()) {
      boolean isData = file.startsWith(dataDisk()) || file.startsWith(logDisk());
      if (!isData || isDeleted(file) || !seen.add(file)) {
        kinds.merge(file.toString().replaceAll("\\d+", "N"), 1L, Long::sum);
      }
    }
    return kinds;
  }

  public long threads() {
    return list(proc("task").toFile()).size();
  }

  /** Returns the size of the files on a disk, including deleted files that are still open. */
  public long usedBytes(Path disk) {
    return Trees.bytes(disk)
        + list(proc("fd").toFile()).stream()
            .filter(fd ->
                target(fd).filter(file -> file.startsWith(disk) && isDeleted(file)).isPresent())
            .mapToLong(File::length)
            .sum();
  }

  private static boolean isDeleted(Path target) {
    return target.toString().endsWith(" (deleted)");
  }

  private static Optional<Path> target(File descriptor) {
    try {
      return Optional.of(Files.readSymbolicLink(descriptor.toPath()));
    } catch (IOException e) {
      return Optional.empty(); // The member has just closed it.
    }
  }

  /** Unlike {@link Trees#bytes}, tolerates files that disappear. */
  private static List<File> list(File dir) {
    File[] files = dir.listFiles();
    return files == null ? List.of() : List.of(files);
  }

  private static long number(String text, String pattern) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    Testbed.require(matcher.find(), "expected %s in %.300s", pattern, text);
    return Long.parseLong(matcher.group(1));
  }

  private String pid() {
    return Long.toString(member.process().pid());
  }

  private Path proc(String file) {
    return Path.of("/proc", pid(), file);
  }

  private static String run(String program, String... arguments) {
    return Programs.run(Path.of(program), List.of(arguments));
  }
}
