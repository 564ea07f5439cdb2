package io.balsa.examples.shards;

import io.balsa.raft.ReadMode;
import io.balsa.raft.client.RaftClient;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftAdmin;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.storage.rocksdb.state.View;
import io.balsa.raft.transport.netty.NettyDialer;
import io.balsa.raft.transport.netty.NettyTransport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Balances of accounts, in 16 groups on RocksDB. */
public final class ShardedStore {
  private static final String USAGE =
      """
      usage: shards serve ID ENDPOINT FIRST_HOSTS DIRECTORY
             shards add SEEDS ACCOUNT AMOUNT
             shards get SEEDS ACCOUNT
             shards admin SEEDS COMMAND...\
      """;

  private ShardedStore() {}

  // example:shard
  /** The state of one group. A command is an amount, followed by the name of an account. */
  static final class Shard extends RocksStateMachine<Long> {
    Shard(Path directory) {
      super(directory);
    }

    static Bytes command(String account, long amount) {
      byte[] name = Bytes.utf8(account).toByteArray();
      return Bytes.wrap(ByteBuffer.allocate(8 + name.length).putLong(amount).put(name).array());
    }

    @Override
    protected Long apply(Batch db, Bytes command) {
      Bytes account = command.slice(8);
      long balance = query(db, account).getLong(0) + command.getLong(0);
      db.put(account, Bytes.ofLong(balance));
      return balance;
    }

    @Override
    protected Bytes query(View db, Bytes account) {
      return db.get(account).orElse(Bytes.ofLong(0));
    }
  }

  // example:end

  // example:shard-server
  static final int SHARDS = 16;

  /** Starts a host. All hosts get the same first hosts: "n1=a:7000,n2=b:7000,n3=c:7000". */
  static RaftServer<Long> serve(NodeId self, String endpoint, String firstHosts, Path data) {
    var first = NettyTransport.parseAddresses(firstHosts);
    return RaftServer.builder(self, data, (group, dir) -> new Shard(dir), ResultCodec.LONG)
        .transport(NettyTransport.builder(self).peers(first).peer(self, endpoint).build())
        .initialGroups(SHARDS, first.keySet())
        .allowAdministration(certificate -> true) // only in a trusted network
        .start();
  }

  // example:end

  // example:shard-client
  static RaftClient connect(String seeds) {
    return RaftClient.connect(NettyDialer.plaintext(), seeds);
  }

  static RemoteGroup<Long> shard(RaftClient client, String account) {
    return client.group(GroupId.of(Math.floorMod(account.hashCode(), SHARDS)), ResultCodec.LONG);
  }

  /** Adds the amount exactly once, and returns the new balance. */
  static long add(RaftClient client, String account, long amount) {
    return shard(client, account).propose(Shard.command(account, amount)).join();
  }

  static long get(RaftClient client, String account) {
    var balance = shard(client, account).query(ReadMode.LINEARIZABLE, Bytes.utf8(account));
    return balance.join().getLong(0);
  }

  static String administer(RaftClient client, List<String> commandLine) {
    return RaftAdmin.of(client).execute(commandLine);
  }

  // example:end

  public static void main(String[] args) {
    try {
      System.out.println(args.length < 2 ? USAGE : run(args));
    } catch (RuntimeException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  static String run(String... args) {
    if (args[0].equals("serve") && args.length == 5) {
      RaftServer<Long> server = serve(NodeId.of(args[1]), args[2], args[3], Path.of(args[4]));
      Runtime.getRuntime().addShutdownHook(new Thread(server::close));
      return args[1] + " serves at " + args[2];
    }
    try (RaftClient client = connect(args[1])) {
      if (args[0].equals("add") && args.length == 4) {
        return Long.toString(add(client, args[2], Long.parseLong(args[3])));
      } else if (args[0].equals("get") && args.length == 3) {
        return Long.toString(get(client, args[2]));
      } else if (args[0].equals("admin")) {
        return administer(client, List.of(args).subList(2, args.length));
      }
      throw new IllegalArgumentException(USAGE);
    }
  }
}
