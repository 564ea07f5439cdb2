package io.balsa.kv.ctl.settings;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.admin.LogLevelRequest;
import io.balsa.kv.proto.admin.LogLevelResponse;
import io.balsa.kv.proto.admin.MemberLogLevel;
import io.balsa.kv.server.config.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code balsactl log-level} shows the log levels of the members, or changes them for a while. */
@Command(
    name = "log-level",
    description = {
      "Shows the log levels of the members, or changes them for a while.",
      "Afterwards, and after a restart, --log-level applies again. Fails if a member refuses or doesn't answer."
    })
@OutputFormats({Printer.Format.simple, Printer.Format.json})
public final class LogLevelCommand implements Callable<Integer> {
  private static final Duration USUAL_DURATION = Duration.ofMinutes(15);

  @Mixin private Client client = new Client();

  @Parameters(
      arity = "0..1",
      paramLabel = "LEVEL",
      description = "debug, info, warn or error; or reset, to return to --log-level now.")
  private String level = "";

  @Option(
      names = "--for",
      paramLabel = "DURATION",
      description = "How long the level lasts: 15m by default, and 24h at most.")
  private @Nullable Duration duration;

  @Option(
      names = "--member",
      paramLabel = "NAME",
      description = "Only this member, instead of all.")
  private String member = "";

  @Override
  public Integer call() {
    Duration usual = level.isEmpty() || level.equals("reset") ? Duration.ZERO : USUAL_DURATION;
    LogLevelResponse levels =
        client
            .store()
            .admin()
            .logLevel(
                LogLevelRequest.newBuilder()
                    .setLevel(level)
                    .setMember(member)
                    .setSeconds(Objects.requireNonNullElse(duration, usual).toSeconds())
                    .build());
    List<List<String>> rows = new ArrayList<>(List.of(List.of("MEMBER", "LEVEL")));
    levels.getMembersList().forEach(one -> rows.add(List.of(one.getName(), describe(one))));
    int success = client.confirm(levels, levels.getHeader(), Output.columns(rows));
    return levels.getMembersList().stream().allMatch(one -> one.getError().isEmpty())
        ? success
        : CtlException.FAILED;
  }

  private static String describe(MemberLogLevel member) {
    if (!member.getError().isEmpty()) {
      return "unknown: " + member.getError();
    }
    Duration remaining = Duration.ofSeconds(member.getRemainingSeconds());
    return remaining.isZero()
        ? member.getLevel()
        : "%s for %s, then %s"
            .formatted(
                member.getLevel(), GoDuration.format(remaining), member.getConfiguredLevel());
  }
}
