package io.balsa.examples.simulate.apps;

import io.balsa.examples.ledger.Ledger;
import io.balsa.examples.ledger.LedgerService;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.testkit.SimClient;
import io.balsa.raft.testkit.SimCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** The ledger on real RocksDB, with tellers that book bursts of transfers. The oracle replays each tenant's journal. */
public final class LedgerWorkload {
  private static final List<String> ACCOUNTS = List.of("bank", "alice", "bob");

  /** One query must return all rows of a tenant. */
  private static final int CALLS_MAX = 900;

  private LedgerWorkload() {}

  /** A second release, which also stores the time of the last transfer. */
  private static final class NextLedger extends Ledger {
    NextLedger(Path directory) {
      super(directory);
    }

    @Override
    public int version() {
      return 1;
    }

    @Override
    protected Bytes apply(Batch db, Bytes command) {
      if (context().version() >= 1) {
        db.put(Bytes.utf8("time"), Bytes.utf8(context().time().toString()));
      }
      return super.apply(db, command);
    }
  }

  public static void run(SimCluster cluster) {
    List<String> tenants =
        cluster.sometimes("two-tenants") ? List.of("acme", "zenith") : List.of("acme");
    List<CallOrder> orders = tenants.stream().map(tenant -> new CallOrder()).toList();
    cluster.startHosts(LedgerService::host);
    cluster.call(client -> tenants.forEach(tenant -> LedgerService.addTenant(client, tenant)));
    SimClient.Program teller =
        process ->
            process.repeat(
                Duration.ofSeconds(3),
                () -> {
                  int tenant = process.random().nextInt(tenants.size());
                  book(process, process.client().group(tenants.get(tenant)), orders.get(tenant));
                });
    cluster.startClient("teller", teller);
    cluster.startClient("teller", teller);
    if (cluster.sometimes("upgrade")) {
      cluster.upgradeWithFaults(
          host -> host.groups((tenant, directory) -> new NextLedger(directory), 1));
    } else {
      cluster.runWithFaults();
    }
    cluster.eventually(client -> orders.forEach(CallOrder::checkAnswered));
    cluster.call(
        client -> {
          for (int i = 0; i < tenants.size(); i++) {
            List<String> memos =
                audit(client.runtime().join(LedgerService.list(client.group(tenants.get(i)), "")));
            memos.forEach(memo -> cluster.reached("TRANSFER_BOOKED"));
            orders.get(i).check(memos);
          }
        });
  }

  private static void book(SimClient process, RaftGroup tenant, CallOrder order) {
    RandomGenerator random = process.random();
    for (int left = random.nextInt(1, 8); left > 0 && order.size() < CALLS_MAX; left--) {
      String transfer =
          ACCOUNTS.get(random.nextInt(3))
              + " "
              + ACCOUNTS.get(random.nextInt(3))
              + " "
              + random.nextInt(100);
      order.call(process, memo -> LedgerService.transfer(tenant, transfer + " " + memo));
    }
  }

  /** Checks that the journal explains the balances, and returns its memos. */
  private static List<String> audit(String rows) {
    Map<String, Long> balances = new TreeMap<>();
    Map<String, Long> replayed = new TreeMap<>();
    List<String> memos = new ArrayList<>();
    for (String row : rows.lines().toList()) {
      String[] words = row.split("[ /]", -1);
      if (words[0].equals("balance")) {
        balances.put(words[1], Long.parseLong(words[2]));
      } else if (words[0].equals("journal")) {
        long amount = Long.parseLong(words[4]);
        Oracle.check(
            replayed.merge(words[2], -amount, Long::sum) >= 0 || words[2].equals("bank"),
            "Balances",
            "%s overdraws an account",
            row);
        replayed.merge(words[3], amount, Long::sum);
        memos.add(words[5]);
      }
    }
    Oracle.check(
        balances.equals(replayed),
        "Balances",
        "the balances are %s, but the journal gives %s",
        balances,
        replayed);
    return memos;
  }
}
