package io.balsa.kv.ctl.keys;

import com.google.common.base.Throwables;
import io.balsa.kv.client.WatchQueue;
import io.balsa.kv.ctl.child.ChildProgram;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.LineInput;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.ctl.output.QuotedText;
import io.balsa.kv.model.UserText;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code balsactl watch} shows the changes of a key or a range of keys, until it is interrupted. */
@Command(
    name = "watch",
    description = "Shows the changes of a key or a range of keys, until it is interrupted.",
    footer = {
      "",
      "PROGRAM runs once for each change, with the variables ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE,"
          + " ETCD_WATCH_KEY and ETCD_WATCH_VALUE. The last three are in double quotes.",
      "",
      "With --interactive, each line of the input is 'watch' with its arguments, or 'progress' for the"
          + " current revision."
    })
public final class WatchCommand implements Callable<Integer> {
  @Mixin private WatchArguments arguments = new WatchArguments();

  @Option(
      names = {"-i", "--interactive"},
      description = "Read the ranges to watch from the standard input.")
  private boolean isInteractive;

  @Mixin private Client client = new Client();

  /** Fails when the interactive mode ends, and with it all of its watches. */
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (isInteractive) {
      interact();
    } else {
      run(arguments.parse(client.originalArguments(), client.environment()));
    }
    throw new CtlException(CtlException.CANCELED, "the member has canceled the watch");
  }

  /** Reads the input on another thread, so that a failed program can end the command. */
  private void interact() throws IOException, InterruptedException {
    Thread.ofPlatform()
        .name("input")
        .daemon()
        .start(() -> {
          try {
            readLines();
          } catch (IOException | RuntimeException e) {
            ended.completeExceptionally(e);
          }
        });
    try {
      ended.get();
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfInstanceOf(cause, IOException.class);
      Throwables.throwIfUnchecked(cause);
    } finally {
      ended.cancel(false);
    }
  }

  private void readLines() throws IOException {
    LineInput input = new LineInput(client.in());
    List<WatchQueue> streams = new ArrayList<>();
    while (true) {
      String line =
          input
              .next()
              .orElseThrow(
                  () -> new CtlException(CtlException.INVALID_INPUT, "the input has ended"));
      List<String> words = QuotedText.words(line);
      switch (words.isEmpty() ? "" : words.get(0)) {
        case "watch" -> start(words.subList(1, words.size()), streams);
        case "progress" -> streams.forEach(WatchQueue::requestProgress);
        default -> client.err().println("invalid line '" + line + "': use watch or progress");
      }
    }
  }

  private void start(List<String> words, List<WatchQueue> streams) {
    WatchArguments parsed = new WatchArguments();
    try {
      var _ =
          new CommandLine(parsed).setExpandAtFiles(false).parseArgs(words.toArray(String[]::new));
    } catch (CommandLine.ParameterException e) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, String.valueOf(e.getMessage()));
    }
    WatchArguments.Watch watch = parsed.parse(words, client.environment());
    WatchQueue stream = client.store().watchQueue(watch.request());

    streams.add(stream);
    Thread printing = new Thread(() -> print(stream, watch.program()), "watch");
    printing.setDaemon(true);
    printing.start();
  }

  private void print(WatchQueue stream, List<String> program) {
    try {
      follow(stream, program);
    } catch (StatusRuntimeException e) {
      if (!ended.isDone()) {
        client.err().println("the watch has ended: " + CallFailure.describe(e.getStatus()));
      }
    } catch (IOException | CtlException e) {
      ended.completeExceptionally(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run(WatchArguments.Watch watch) throws IOException, InterruptedException {
    follow(client.store().watchQueue(watch.request()), watch.program());
  }

  /** Prints responses until the member cancels the watch. */
  private void follow(WatchQueue stream, List<String> program)
      throws IOException, InterruptedException {
    Printer printer = client.printer();
    boolean followsFragment = false;
    while (true) {
      WatchResponse response = stream.take();
      boolean isFragment = followsFragment || response.getFragment();
      followsFragment = response.getFragment();
      if (response.getCanceled()) {
        client.err().println("watch was canceled (" + reason(response) + ")");
      } else if (response.getEventsCount() == 0) {
        if (isFragment) {
          continue;
        }
        printer.line("progress notify: " + response.getHeader().getRevision());
      }
      printer.print(Replies.of(response));
      if (response.getCanceled()) {
        return;
      }
      if (!program.isEmpty()) {
        for (Event event : response.getEventsList()) {
          execute(program, response.getHeader().getRevision(), event);
        }
      }
    }
  }

  private static String reason(WatchResponse response) {
    return response.getCompactRevision() > 0
        ? "the history before revision " + response.getCompactRevision() + " was compacted"
        : UserText.line(response.getCancelReason());
  }

  private static void execute(List<String> program, long revision, Event event) throws IOException {
    Map<String, String> variables = ChildProgram.environment();
    variables.put("ETCD_WATCH_REVISION", Long.toString(revision));
    variables.put("ETCD_WATCH_EVENT_TYPE", QuotedText.quote(event.getType().name()));
    variables.put("ETCD_WATCH_KEY", QuotedText.quote(event.getKv().getKey()));
    variables.put("ETCD_WATCH_VALUE", QuotedText.quote(event.getKv().getValue()));
    ChildProgram.Ending ending = ChildProgram.run(program, variables);
    if (ending.exitCode() != 0) {
      throw new CtlException("%s has failed (%s)".formatted(program.getFirst(), ending));
    }
  }
}
