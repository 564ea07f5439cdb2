package io.balsa.examples.shards;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** Balances of accounts, in 16 groups on RocksDB. */
public final class ShardedStore {
  private static final String USAGE =
      """
      usage: shards serve SEEDS NAME DIRECTORY
             shards add SEEDS ACCOUNT AMOUNT
             shards get SEEDS ACCOUNT
      SEEDS look like n1=a:7000,n2=b:7000,n3=c:7000. New hosts wait for: raft-admin SEEDS bootstrap\
      """;

  private ShardedStore() {}

  // example:shard
  /** The state of one group. A command is an amount, followed by the name of an account. */
  static final class Shard extends RocksStateMachine<Bytes> {
    Shard(Path directory) {
      super(directory);
    }

    static Bytes command(String account, long amount) {
      byte[] name = Bytes.utf8(account).toByteArray();
      return Bytes.wrap(ByteBuffer.allocate(8 + name.length).putLong(amount).put(name).array());
    }

    @Override
    protected Bytes apply(Batch db, Bytes command) {
      Bytes account = command.slice(8);
      long balance = query(db, account).getLong(0) + command.getLong(0);
      db.put(account, Bytes.ofLong(balance));
      if (balance < 0) {
        throw new CommandRefusedException("insufficient funds"); // reverts the put
      }
      return Bytes.ofLong(balance);
    }

    @Override
    protected Bytes query(View db, Bytes account) {
      return db.get(account).orElse(Bytes.ofLong(0));
    }
  }

  // example:end

  // example:shard-server
  static final int SHARDS = 16;

  static RaftServer serve(String name, Path directory, String seeds) {
    RaftServer.Builder server = RaftServer.builder(name, directory, seeds);
    for (int i = 0; i < SHARDS; i++) {
      server.group("shard-" + i, Shard::new);
    }
    return server.allowAdministration(certificate -> true).start(); // only in a trusted network
  }

  static RaftGroup shard(RaftService service, String account) {
    return service.group("shard-" + Math.floorMod(account.hashCode(), SHARDS));
  }

  /** Adds the amount exactly once, and returns the new balance. */
  static long add(RaftService service, String account, long amount) {
    return shard(service, account).propose(Shard.command(account, amount)).join().getLong(0);
  }

  static long get(RaftService service, String account) {
    var balance = shard(service, account).query(ReadMode.LINEARIZABLE, Bytes.utf8(account));
    return balance.join().getLong(0);
  }

  // example:end

  public static void main(String[] args) {
    try {
      System.out.println(args.length < 3 ? USAGE : run(args));
    } catch (RuntimeException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  static String run(String... args) {
    if (args[0].equals("serve") && args.length == 4) {
      RaftServer server = serve(args[2], Path.of(args[3]), args[1]);
      Runtime.getRuntime().addShutdownHook(new Thread(server::close));
      return args[2] + " is running";
    }
    try (RaftClient client = RaftClient.connect(args[1])) {
      if (args[0].equals("add") && args.length == 4) {
        return Long.toString(add(client, args[2], Long.parseLong(args[3])));
      } else if (args[0].equals("get") && args.length == 3) {
        return Long.toString(get(client, args[2]));
      }
      throw new IllegalArgumentException(USAGE);
    }
  }
}
