package io.balsa.examples.ledger;

import io.balsa.examples.service.ServiceCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The command line of {@code examples/bin/ledger}. */
@Command(name = "ledger")
public final class LedgerCommand extends ServiceCommand {
  private LedgerCommand() {
    super(LedgerService::host);
  }

  public static void main(String[] args) {
    new LedgerCommand().executeAndExit(args);
  }

  @Command(name = "add-tenant", description = "Creates the group of a tenant.")
  void addTenant(@Parameters(paramLabel = "TENANT") String tenant) {
    System.out.println(LedgerService.addTenant(connect(), tenant).name());
  }

  @Command(
      name = "transfer",
      description = "Books a transfer. Only the account 'bank' may be overdrawn.")
  void transfer(
      @Parameters(paramLabel = "TENANT") String tenant,
      @Parameters(paramLabel = "FROM") String from,
      @Parameters(paramLabel = "TO") String to,
      @Parameters(paramLabel = "AMOUNT") String amount,
      @Parameters(paramLabel = "MEMO") String memo) {
    System.out.println(
        LedgerService.transfer(connect().group(tenant), String.join(" ", from, to, amount, memo))
            .join());
  }

  @Command(
      name = "list",
      description = "Prints a tenant's rows with the prefix 'balance' or 'journal'.")
  void list(
      @Parameters(paramLabel = "TENANT") String tenant,
      @Parameters(paramLabel = "PREFIX") String prefix) {
    System.out.println(LedgerService.list(connect().group(tenant), prefix).join());
  }
}
