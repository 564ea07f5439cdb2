package io.balsa.kv.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A running etcdctl process. */
final class EtcdctlProcess implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final List<String> command;
  private final Process process;

  /** Guarded by this, like {@link #err}. */
  private final StringBuilder out = new StringBuilder();

  private final StringBuilder err = new StringBuilder();
  private final CompletableFuture<Void> outRead;
  private final CompletableFuture<Void> errRead;

  /** The complete output and the exit code. */
  record Output(String out, String err, int exit) {}

  EtcdctlProcess(Path directory, List<String> arguments) throws IOException {
    command = new ArrayList<>(List.of("etcdctl", "--command-timeout=30s", "--dial-timeout=10s"));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
    process = builder.start();
    outRead = inBackground(() -> read(process.getInputStream(), out));
    errRead = inBackground(() -> read(process.getErrorStream(), err));
  }

  /** Runs a task on a new thread, since waiting for a process would block a thread of the common pool. */
  static CompletableFuture<Void> inBackground(Runnable task) {
    return CompletableFuture.runAsync(
        task,
        runnable -> {
          Thread thread = new Thread(runnable, "etcdctl");
          thread.setDaemon(true);
          thread.start();
        });
  }

  private void read(InputStream stream, StringBuilder into) {
    byte[] chunk = new byte[8192];
    try {
      for (int count = stream.read(chunk); count >= 0; count = stream.read(chunk)) {
        synchronized (this) {
          into.append(new String(chunk, 0, count, StandardCharsets.UTF_8));
          notifyAll();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void write(List<String> lines, boolean isEndOfInput) throws IOException {
    for (String line : lines) {
      process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
    }
    process.getOutputStream().flush();
    if (isEndOfInput) {
      process.getOutputStream().close();
    }
  }

  /** Waits until the process has printed this number of lines, and returns its output. */
  synchronized String awaitLines(int count) throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (out.chars().filter(c -> c == '\n').count() < count) {
      long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
      if (left <= 0) {
        throw new AssertionError(command + " printed too few lines in 30 s: " + out + err);
      }
      wait(left);
    }
    return out.toString();
  }

  /** Sends SIGTERM. If the build is a background job of a shell, its processes ignore SIGINT. */
  void stop() {
    process.toHandle().destroy(); // Process.destroy would also close the output.
  }

  Output awaitEnd() throws Exception {
    if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new AssertionError(
          command + " is still running after 30 s; output: " + output(process.waitFor()));
    }
    CompletableFuture.allOf(outRead, errRead).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return output(process.exitValue());
  }

  private synchronized Output output(int exit) {
    return new Output(out.toString(), err.toString(), exit);
  }

  static Output run(Path directory, String... arguments) throws Exception {
    try (EtcdctlProcess process = new EtcdctlProcess(directory, Arrays.asList(arguments))) {
      process.write(List.of(), true);
      return process.awaitEnd();
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}
