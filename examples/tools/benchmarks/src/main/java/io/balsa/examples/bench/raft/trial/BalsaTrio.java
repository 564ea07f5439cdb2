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
import io.balsa.raft.storage.rocksdb.state.Batch;
import io.balsa.raft.storage.rocksdb.state.RocksMemory;
import io.balsa.raft.storage.rocksdb.state.RocksStateMachine;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Balsa over Netty with its defaults, except that it takes no snapshots. */
final class BalsaTrio implements Trio {
  static final RaftConfig CONFIG =
      RaftConfig.builder().snapshotEveryEntries(Long.MAX_VALUE).build();

  private final Workload workload;
  private final List<RaftHost> hosts = new ArrayList<>();
  private final Map<GroupId, Map<NodeId, RaftNode<Long>>> groups = new TreeMap<>();
  private final List<RocksLogStore> rocks = new ArrayList<>();
  private final List<Table> tables = new ArrayList<>();
  private volatile List<RaftNode<Long>> leaders = List.of();

  BalsaTrio(Workload workload, boolean onRocks, Path dir, List<Integer> ports) {
    this.workload = workload;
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
      // Each host has the default memory of a process.
      RocksMemory memory = workload == Workload.GROUPS ? new RocksMemory(512 << 20) : null;
      for (int i = 0; i < workload.groups(); i++) {
        StateMachine<Long> state =
            memory == null
                ? new Counter<Long>(count -> count)
                : new Table(data.resolve("state" + i), memory);
        if (state instanceof Table table) {
          tables.add(table);
        }
        groups
            .computeIfAbsent(GroupId.of(i), id -> new TreeMap<>())
            .put(self, host.openGroup(GroupId.of(i), state, addresses.keySet()));
      }
    }
  }

  private static Map<NodeId, InetSocketAddress> addresses(List<Integer> ports) {
    Map<NodeId, InetSocketAddress> addresses = new TreeMap<>();
    ports.forEach(
        port -> addresses.put(NodeId.of("n" + port), new InetSocketAddress("127.0.0.1", port)));
    return addresses;
  }

  @Override
  public void findLeader() {
    leaders =
        groups.values().stream()
            .map(nodes -> nodes.get(nodes.values().iterator().next().awaitLeader(DEADLINE)))
            .toList();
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
        leaders
            .get(workload.groupOf(command))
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
  public List<LongSupplier> states() {
    return tables.stream().<LongSupplier>map(table -> table::commands).toList();
  }

  @Override
  public void close() {
    hosts.forEach(RaftHost::close);
    tables.forEach(Table::close);
  }

  /** Counts commands in memory. */
  static final class Counter<R> implements StateMachine<R> {
    private final AtomicLong count = new AtomicLong();
    private final LongFunction<R> result;

    Counter(LongFunction<R> result) {
      this.result = result;
    }

    @Override
    public R apply(EntryId id, Bytes command) {
      return result.apply(count.incrementAndGet());
    }

    long commands() {
      return count.get();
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

  /** The state of {@link Workload#GROUPS}. */
  private static final class Table extends RocksStateMachine<Long> {
    Table(Path directory, RocksMemory memory) {
      super(directory, memory);
    }

    @Override
    protected Long apply(Batch db, Bytes command) {
      Bytes key = command.slice(0, Workload.KEY_BYTES);
      long writes = db.get(key).map(row -> row.getLong(0)).orElse(0L) + 1;
      db.put(key, Bytes.wrap(Workload.row(writes, command.asByteBuffer())));
      return writes;
    }

    long commands() {
      var rows = read(db -> db.scan(Bytes.EMPTY, Bytes.EMPTY, Integer.MAX_VALUE));
      return rows.values().stream().mapToLong(row -> row.getLong(0)).sum();
    }
  }
}
