package io.balsa.examples.ledger;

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

}
