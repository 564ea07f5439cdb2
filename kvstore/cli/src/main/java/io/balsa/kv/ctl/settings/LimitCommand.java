package io.balsa.kv.ctl.settings;

import com.google.common.net.InetAddresses;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.admin.ListLimitsRequest;
import io.balsa.kv.proto.admin.ListLimitsResponse;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.admin.SetLimitResponse;
import io.balsa.kv.state.rows.LimitTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl limit} limits the calls per second of clients, or blocks a client. */
@Command(
    name = "limit",
    description = "Limits the calls per second of clients, or blocks a client.",
    subcommands = HelpCommand.class)
public final class LimitCommand {
  /** The default timeout of this command. It is long, because a limit is usually set while the members are overloaded. */
  private static final Duration FLOOD_TIMEOUT = Duration.ofSeconds(30);

  private static final String CLIENT =
      "A user, a certificate's common name or else an IP address, as 'balsactl top' shows it. '*' is each other client.";

  @Command(name = "list", description = "Lists the rate limits.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int list(@Mixin Client client) {
    ListLimitsResponse limits =
        client.store().admin().listLimits(ListLimitsRequest.getDefaultInstance());
    List<List<String>> rows = new ArrayList<>(List.of(List.of("CLIENT", "LIMIT")));
    limits
        .getRatesList()
        .forEach(rate -> rows.add(List.of(rate.getClient(), describe(rate.getCallsPerSecond()))));
    return client.confirm(
        limits.toBuilder().clearQuotas().build(),
        limits.getHeader(),
        rows.size() == 1 ? "No client has a rate limit" : Output.columns(rows));
  }

  @Command(
      name = "set",
      description = "Sets the rate limit of a client, also for its open connections.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int set(
      @Mixin Client client,
      @Parameters(paramLabel = "CLIENT", description = CLIENT) String name,
      @Parameters(
              paramLabel = "CALLS",
              description =
                  "Calls per second at each member, or unlimited. 0 blocks the client, and also ends its watches and lets its leases expire.")
          String calls) {
    client.replaceDefaultTimeout(FLOOD_TIMEOUT);
    RateLimit rate = limitOf(name).setCallsPerSecond(parse(calls)).build();
    SetLimitResponse done =
        client.store().admin().setLimit(SetLimitRequest.newBuilder().setRate(rate).build());
    return client.confirm(
        done, done.getHeader(), "Limit of " + name + " set: " + describe(rate.getCallsPerSecond()));
  }

  @Command(
      name = "remove",
      description = "Removes the rate limit of a client. The limit of '*' then applies to it.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int remove(
      @Mixin Client client, @Parameters(paramLabel = "CLIENT", description = CLIENT) String name) {
    SetLimitResponse done =
        client
            .store()
            .admin()
            .setLimit(SetLimitRequest.newBuilder().setRate(limitOf(name)).setRemove(true).build());
    if (!done.getChanged()) {
      throw new CtlException(name + " has no limit; see 'balsactl limit list'");
    }
    return client.confirm(done, done.getHeader(), "Limit of " + name + " removed");
  }

  /** Returns a limit for the named client. Expands an abbreviated IPv6 address, because members use the full form. */
  private static RateLimit.Builder limitOf(String name) {
    boolean isAbbreviated =
        name.contains("::") && !name.contains("%") && InetAddresses.isInetAddress(name);
    return RateLimit.newBuilder()
        .setClient(isAbbreviated ? InetAddresses.forString(name).getHostAddress() : name);
  }

  private static long parse(String calls) {
    if (calls.equals("unlimited")) {
      return LimitTable.UNLIMITED;
    }
    if (!calls.matches("[0-9]{1,18}")) {
      throw new CtlException(
          CtlException.INVALID_ARGUMENTS,
          "'" + calls + "' must be a whole number of calls per second, or unlimited");
    }
    return Long.parseLong(calls);
  }

  private static String describe(long calls) {
    if (calls == LimitTable.BLOCKED) {
      return "blocked";
    }
    return calls == LimitTable.UNLIMITED ? "unlimited" : calls + " calls/s at each member";
  }
}
