package io.balsa.kv.ctl.keys;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.ctl.client.RangeOptions;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.proto.WatchCreateRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments of {@code watch}, on the command line and in the interactive mode. */
final class WatchArguments {
  private static final String SEPARATOR = "--";

  @Parameters(
      arity = "0..*",
      paramLabel = "KEY [END] [-- PROGRAM...]",
      hideParamSyntax = true,
      description = "Key or range to watch, and a program to run for each change.")
  private List<String> words = List.of();

  @Option(names = "--prefix", description = "Watch all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--rev", paramLabel = "REVISION", description = "Start with an earlier revision.")
  private long revision;

  @Option(names = "--prev-kv", description = "Also show the previous keys and values.")
  private boolean hasPrevious;

  @Option(names = "--progress-notify", description = "Show the revision from time to time.")
  private boolean hasProgress;

  /** The request, and the program to run for each event; empty if there is none. */
  record Watch(WatchCreateRequest request, List<String> program) {}

  /**
   * @param original the arguments before they were parsed, which contain the separator
   * @param environment may contain the range to watch instead of the arguments
   */
  Watch parse(List<String> original, Map<String, String> environment) {
    int separator = original.indexOf(SEPARATOR);
    List<String> program =
        separator < 0 ? List.of() : List.copyOf(original.subList(separator + 1, original.size()));
    List<String> range = words.subList(0, words.size() - program.size());
    String key = environment.getOrDefault("ETCDCTL_WATCH_KEY", "");
    if (!key.isEmpty()) {
      if (!range.isEmpty()) {
        throw invalid("the key is set twice: as an argument and as ETCDCTL_WATCH_KEY");
      }
      String end = environment.getOrDefault("ETCDCTL_WATCH_RANGE_END", "");
      range = end.isEmpty() ? List.of(key) : List.of(key, end);
    }
    if (range.isEmpty() || range.size() > 2 || (separator >= 0 && program.isEmpty())) {
      throw invalid("usage: watch KEY [END] [-- PROGRAM...]");
    }
    KeySpan span =
        RangeOptions.span(
            range.get(0),
            range.size() == 2 ? Optional.of(range.get(1)) : Optional.empty(),
            isPrefix,
            false);
    return new Watch(
        span.watch()
            .setStartRevision(revision)
            .setPrevKv(hasPrevious)
            .setFragment(true)
            .setProgressNotify(hasProgress)
            .build(),
        program);
  }

  private static CtlException invalid(String message) {
    return new CtlException(CtlException.INVALID_ARGUMENTS, message);
  }
}
