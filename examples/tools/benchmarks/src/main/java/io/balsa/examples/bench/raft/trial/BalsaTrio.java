package io.balsa.examples.bench.raft.trial;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftHost;
import io.balsa.raft.RaftNode;
import io.balsa.raft.file.FileLogStore;
import io.balsa.raft.file.FileSnapshotStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RaftConfig;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.LogStore;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import io.balsa.raft.storage.rocksdb.log.RocksLogStore;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Balsa over Netty with its defaults, except that it takes no snapshots. */
final class BalsaTrio implements Trio {
  private static final RaftConfig CONFIG =
      RaftConfig.builder().snapshotEveryEntries(Long.MAX_VALUE).build();

  private final List<RaftHost> hosts = new ArrayList<>();
  private final Map<NodeId, RaftNode<Long>> nodes = new TreeMap<>();
  private final List<RocksLogStore> rocks = new ArrayList<>();
  private volatile RaftNode<Long> leader;

  BalsaTrio(boolean onRocks, Path dir, List<Integer> ports) {
    Map<NodeId, InetSocketAddress> addresses = addresses(ports);
    for (NodeId self : addresses.keySet()) {
      Path data = dir.resolve(self.value());
      RaftHost host =
          RaftHost.builder(self)
              .transport(NettyTransport.between(self, addresses))
              .logStore(store(onRocks, data.resolve("log")))
              .snapshotStore(FileSnapshotStore.at(data.resolve("snapshots")))
              .config(CONFIG)
              .start()
              .bootstrap(addresses.keySet());
      hosts.add(host);
      nodes.put(self, host.openGroup(GroupId.of(0), new Counter(), addresses.keySet()));
    }
    leader = nodes.values().iterator().next();
  }

  private static Map<NodeId, InetSocketAddress> addresses(List<Integer> ports) {
    Map<NodeId, InetSocketAddress> addresses = new TreeMap<>();
    ports.forEach(
        port -> addresses.put(NodeId.of("n" + port), new InetSocketAddress("127.0.0.1", port)));
    return addresses;
  }

  @Override
  public void findLeader() {
    leader = Objects.requireNonNull(nodes.get(leader.awaitLeader(DEADLINE)));
  }

  private LogStore store(boolean onRocks, Path path) {
    if (!onRocks) {
      return FileLogStore.at(path);
    }
    RocksLogStore store = RocksLogStore.at(path);
    rocks.add(store);
    return store;
  }

  @Override
  public void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    var ignored =
        leader
            .propose(Bytes.wrap(command))
            .whenComplete(
                (outcome, failure) -> {
                  boolean committed = outcome instanceof Outcome.Committed<Long>;
                  Throwable why =
                      committed || failure != null
                          ? failure
                          : new IllegalStateException(String.valueOf(outcome));
                  done.accept(outcome, why);
                });
  }

  @Override
  public long nativeFlushes() {
    return rocks.stream().mapToLong(RocksLogStore::syncs).sum();
  }

  @Override
  public void close() {
    hosts.forEach(RaftHost::close);
  }

  /** Counts commands in memory. */
  private static final class Counter implements StateMachine<Long> {
    private final AtomicLong count = new AtomicLong();

    @Override
    public Long apply(EntryId id, Bytes command) {
      return count.incrementAndGet();
    }

    @Override
    public Snapshot capture() {
      long captured = count.get();
      return sink -> sink.writeLong(captured);
    }

    @Override
    public void restore(SnapshotMeta meta, DataInputStream snapshot) throws IOException {
      count.set(snapshot.readLong());
    }
  }
}
