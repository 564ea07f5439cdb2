package io.balsa.examples.ledger;

import io.balsa.examples.service.ServiceMain;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import java.util.concurrent.CompletableFuture;

/** The hosts and clients of the ledger. */
public final class LedgerService {
  private LedgerService() {}

  // example:ledger-service
  public static void host(RaftServer.Builder builder) {
    builder.groups((tenant, directory) -> new Ledger(directory));
  }

  public static RaftGroup addTenant(RaftService service, String tenant) {
    service.admin().createGroup(tenant);
    return service.group(tenant);
  }

  /** Books a transfer exactly once, after the earlier ones of this client. */
  public static CompletableFuture<Long> transfer(RaftGroup tenant, String transfer) {
    return tenant.propose(Bytes.utf8(transfer)).thenApply(number -> number.getLong(0));
  }

  public static CompletableFuture<String> list(RaftGroup tenant, String prefix) {
    return tenant.query(ReadMode.LINEARIZABLE, Bytes.utf8(prefix)).thenApply(Bytes::toUtf8);
  }

  // example:end

  public static void main(String[] line) {
    new ServiceMain("ledger", LedgerService::host)
        .call("add-tenant TENANT", (client, args) -> addTenant(client, args.get(0)).name())
        .call(
            "transfer TENANT FROM|bank TO AMOUNT MEMO",
            (client, args) ->
                transfer(client.group(args.get(0)), String.join(" ", args.subList(1, 5))).join())
        .call(
            "list TENANT balance|journal",
            (client, args) -> list(client.group(args.get(0)), args.get(1)).join())
        .run(line);
  }
}
