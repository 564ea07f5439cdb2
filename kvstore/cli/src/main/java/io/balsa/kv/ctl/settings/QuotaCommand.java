package io.balsa.kv.ctl.settings;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.ctl.output.ByteText;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.health.Words;
import io.balsa.kv.model.UsageException;
import io.balsa.kv.proto.admin.ListLimitsRequest;
import io.balsa.kv.proto.admin.ListLimitsResponse;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.QuotaStatus;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.proto.admin.SetLimitResponse;
import io.balsa.kv.server.config.SizeFlags;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code balsactl quota} limits the size of the keys and values with a prefix. */
@Command(
    name = "quota",
    description = "Limits the size of the keys and values with a prefix.",
    subcommands = HelpCommand.class)
public final class QuotaCommand {
  private static final int POLLS_MAX = 50;
  private static final Duration POLL_PAUSE = Duration.ofMillis(100);
  private static final String UNKNOWN_USAGE =
      "can't tell yet whether the existing keys exceed the quota: see 'balsactl quota list'";

  private static final String PREFIX = "The start of the keys, such as /registry/events/.";

  @Command(name = "list", description = "Lists the quotas, and how much of each is used.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int list(@Mixin Client client) {
    ListLimitsResponse limits =
        client.store().admin().listLimits(ListLimitsRequest.getDefaultInstance());
    List<List<String>> rows = new ArrayList<>(List.of(List.of("PREFIX", "USED", "QUOTA")));
    for (QuotaStatus status : limits.getQuotasList()) {
      PrefixQuota quota = status.getQuota();
      rows.add(
          List.of(
              client.printer().text(quota.getPrefix()),
              Words.size(status.getUsedBytes()),
              Words.size(quota.getBytes())));
    }
    return client.confirm(
        limits.toBuilder().clearRates().build(),
        limits.getHeader(),
        rows.size() == 1 ? "No prefix has a quota" : Output.columns(rows));
  }

  @Command(
      name = "set",
      description = "Sets the quota of a prefix. Existing keys stay, even if they exceed it.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int set(
      @Mixin Client client,
      @Parameters(paramLabel = "PREFIX", description = PREFIX) String prefix,
      @Parameters(paramLabel = "SIZE", description = "A size such as 500MiB, 2GiB or 4000B.")
          String size)
      throws InterruptedException {
    SetLimitRequest request =
        SetLimitRequest.newBuilder().setQuota(quotaOf(prefix).setBytes(parse(size))).build();
    SetLimitResponse done = client.store().admin().setLimit(request);
    excess(client, request.getQuota()).ifPresent(text -> client.err().println("warning: " + text));
    return client.confirm(done, done.getHeader(), "Quota of " + prefix + " set: " + size);
  }

  @Command(name = "remove", description = "Removes the quota of a prefix.")
  @OutputFormats({Printer.Format.simple, Printer.Format.json})
  int remove(
      @Mixin Client client,
      @Parameters(paramLabel = "PREFIX", description = PREFIX) String prefix) {
    SetLimitResponse done =
        client
            .store()
            .admin()
            .setLimit(
                SetLimitRequest.newBuilder().setQuota(quotaOf(prefix)).setRemove(true).build());
    if (!done.getChanged()) {
      throw new CtlException(prefix + " has no quota; see 'balsactl quota list'");
    }
    return client.confirm(done, done.getHeader(), "Quota of " + prefix + " removed");
  }

  /** Returns a warning unless the existing keys are known to fit a new quota. Waits briefly until the member has measured them. */
  private static Optional<String> excess(Client client, PrefixQuota quota)
      throws InterruptedException {
    try {
      for (int poll = 0; poll < POLLS_MAX; poll++) {
        ListLimitsResponse limits =
            client.store().admin().listLimits(ListLimitsRequest.getDefaultInstance());
        for (QuotaStatus status : limits.getQuotasList()) {
          if (status.getQuota().equals(quota) && !status.getMeasuring()) {
            return status.getUsedBytes() <= quota.getBytes()
                ? Optional.empty()
                : Optional.of(
                    "the prefix already uses %s, so writes that add to it fail. Delete keys, or raise the quota"
                        .formatted(Words.size(status.getUsedBytes())));
          }
        }
        Pause.of(POLL_PAUSE);
      }
    } catch (StatusRuntimeException e) {
      return Optional.of(UNKNOWN_USAGE); // The quota is set, so the command must not fail.
    }
    return Optional.of(UNKNOWN_USAGE);
  }

  private static PrefixQuota.Builder quotaOf(String prefix) {
    return PrefixQuota.newBuilder().setPrefix(ByteText.encode(prefix));
  }

  private static long parse(String size) {
    try {
      return SizeFlags.parse("SIZE", size);
    } catch (UsageException e) {
      throw new CtlException(CtlException.INVALID_ARGUMENTS, String.valueOf(e.getMessage()));
    }
  }
}
