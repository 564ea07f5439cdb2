package io.balsa.examples.simulate.apps;

import io.balsa.examples.ledger.Ledger;
import io.balsa.examples.ledger.LedgerService;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.testkit.SimClient;
import io.balsa.raft.testkit.SimCluster;
import io.balsa.raft.testkit.simulator.SeedRunner;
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

  /** The maximum number of calls. It is low enough for one query to return all rows of a tenant. */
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

  public static SeedRunner runner() {
    return SimCluster.runner(
        LedgerWorkload::run,
        "CLIENT_CRASHED",
        "TRANSFER_BOOKED",
        "TRANSFER_REFUSED",
        "UPGRADE_FINALIZED");
  }

  private static void run(SimCluster cluster) {
    List<String> tenants =
        cluster.sometimes("two-tenants") ? List.of("acme", "zenith") : List.of("acme");
    List<CallOrder> orders = tenants.stream().map(tenant -> new CallOrder()).toList();
    cluster.startHosts(LedgerService::host);
    cluster.call(client -> tenants.forEach(tenant -> LedgerService.addTenant(client, tenant)));
    SimClient.Program teller =
        process -> {
          for (int i = 0; i < tenants.size(); i++) {
            RaftGroup tenant = process.client().group(tenants.get(i));
            orders
                .get(i)
                .callAtTheEnd(process, "bank bob 1 ", text -> LedgerService.transfer(tenant, text));
          }
          process.repeat(
              Duration.ofSeconds(3),
              () -> {
                int tenant = process.random().nextInt(tenants.size());
                book(process, process.client().group(tenants.get(tenant)), orders.get(tenant));
              });
        };
    cluster.startClient("teller", teller);
    cluster.startClient("teller", teller);
    if (cluster.sometimes("upgrade")) {
      cluster.upgradeWithFaults(
          host -> host.groups((tenant, directory) -> new NextLedger(directory), 1));
    } else {
      cluster.runWithFaults();
    }
    cluster.eventually(client -> orders.forEach(CallOrder::checkServed));
    cluster.call(client -> {
      for (int i = 0; i < tenants.size(); i++) {
        List<String> journal =
            audit(client.runtime().join(LedgerService.list(client.group(tenants.get(i)), "")));
        journal.forEach(transfer -> cluster.reached("TRANSFER_BOOKED"));
        orders
            .get(i)
            .check(
                journal,
                (transfer, from) -> {
                  cluster.reached("TRANSFER_REFUSED");
                  return lacksFunds(transfer, journal, from);
                });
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
      order.call(process, transfer + " ", text -> LedgerService.transfer(tenant, text));
    }
  }

  /** Returns whether the transfer would overdraw its account after this number of transfers, or at any later time. */
  private static boolean lacksFunds(String transfer, List<String> journal, long from) {
    String[] refused = transfer.split(" ", -1);
    long balance = 0;
    long lowest = 0;
    for (int i = 0; i < journal.size(); i++) {
      String[] booked = journal.get(i).split(" ", -1);
      long amount = Long.parseLong(booked[2]);
      balance -= booked[0].equals(refused[0]) ? amount : 0;
      balance += booked[1].equals(refused[0]) ? amount : 0;
      lowest = i < from ? balance : Math.min(lowest, balance);
    }
    return !refused[0].equals("bank") && lowest < Long.parseLong(refused[2]);
  }

  /** Checks that the journal explains the balances, and returns its transfers. */
  private static List<String> audit(String rows) {
    Map<String, Long> balances = new TreeMap<>();
    Map<String, Long> replayed = new TreeMap<>();
    List<String> journal = new ArrayList<>();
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
        journal.add(row.substring(row.indexOf(' ') + 1));
      }
    }
    Oracle.check(
        balances.equals(replayed),
        "Balances",
        "the balances are %s, but the journal gives %s",
        balances,
        replayed);
    return journal;
  }
}
