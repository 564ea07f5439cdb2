package io.balsa.examples.bench.raft.trial;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import io.balsa.kv.testkit.process.Await;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.DBOptions;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.TickerType;

/**
 * SOFAJRaft with its defaults: RocksDB with a synchronous write per batch, and the Bolt transport. This class
 * replaces the default {@code Statistics} object with its own, which has the same settings, to read the number of
 * write-ahead log flushes. The groups of a node share its server, and all share their timers.
 */
final class SofaTrio implements Trio {
  private static final int ELECTION_TIMEOUT_MILLIS = 1_000;

  private final List<RaftGroupService> services = new ArrayList<>();
  private final Statistics statistics = new Statistics();
  private final List<LongSupplier> states = new ArrayList<>();
  private final List<RpcServer> servers = new ArrayList<>();
  private final Workload workload;
  private volatile List<Node> leaders = List.of();

  SofaTrio(Workload workload, Path dir, List<Integer> ports) throws Exception {
    this.workload = workload;
    // All nodes share this pool, which rejects tasks when it is full.
    System.setProperty("jraft.closure.threadpool.size.max", "1024");
    statistics.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
    DBOptions options = StorageOptionsFactory.getDefaultRocksDBOptions();
    StorageOptionsFactory.registerRocksDBOptions(
        RocksDBLogStorage.class, options.setStatistics(statistics));
    List<PeerId> peers = ports.stream().map(port -> new PeerId("127.0.0.1", port)).toList();
    for (PeerId self : peers) {
      RpcServer server = RaftRpcServerFactory.createRaftRpcServer(self.getEndpoint());
      servers.add(server);
      for (int group = 0; group < workload.groups(); group++) {
        Path data = Files.createDirectories(dir.resolve(self.getPort() + "-" + group));
        var service = new RaftGroupService("g" + group, self, options(data, peers), server, true);
        service.start(false);
        services.add(service);
      }
    }
    servers.forEach(server -> server.init(null));
  }

  private NodeOptions options(Path data, List<PeerId> peers) throws Exception {
    NodeOptions node = new NodeOptions();
    node.setElectionTimeoutMs(ELECTION_TIMEOUT_MILLIS);
    node.setInitialConf(new Configuration(peers));
    node.setFsm(new Nothing());
    node.setLogUri(data.resolve("log").toString());
    node.setRaftMetaUri(data.resolve("meta").toString());
    node.getRaftOptions().setOpenStatistics(false);
    if (workload == Workload.GROUPS) {
      SofaTable table = new SofaTable(data.resolve("state"));
      states.add(table::commands);
      node.setFsm(table);
      node.setSharedTimerPool(true);
      node.setSharedElectionTimer(true);
      node.setSharedVoteTimer(true);
      node.setSharedStepDownTimer(true);
      node.setSharedSnapshotTimer(true);
      // Each group sends its own heartbeats, ten per timeout, and allocates four ring buffers.
      node.setElectionTimeoutMs(5 * ELECTION_TIMEOUT_MILLIS);
      node.getRaftOptions().setDisruptorBufferSize(4096);
    }
    return node;
  }

  @Override
  public void findLeader() {
    Await.until("there is a leader", DEADLINE, this::updateLeader);
  }

  private boolean updateLeader() {
    Node[] found = new Node[workload.groups()];
    for (int i = 0; i < services.size(); i++) {
      if (services.get(i).getRaftNode().isLeader()) {
        found[i % found.length] = services.get(i).getRaftNode();
      }
    }
    leaders = Arrays.asList(found);
    return !leaders.contains(null);
  }

  @Override
  public void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    Closure closure =
        status ->
            done.accept(
                status, status.isOk() ? null : new IllegalStateException(status.toString()));
    leaders.get(workload.groupOf(command)).apply(new Task(ByteBuffer.wrap(command), closure));
  }

  @Override
  public long nativeFlushes() {
    return statistics.getTickerCount(TickerType.WAL_FILE_SYNCED);
  }

  @Override
  public List<LongSupplier> states() {
    return states;
  }

  @Override
  public void close() throws Exception {
    services.forEach(RaftGroupService::shutdown);
    for (RaftGroupService service : services) {
      service.join();
    }
    servers.forEach(RpcServer::shutdown);
  }

  /** An empty state machine. */
  private static final class Nothing extends StateMachineAdapter {
    @Override
    public void onApply(Iterator entries) {
      while (entries.hasNext()) {
        Closure done = entries.done();
        if (done != null) {
          done.run(Status.OK());
        }
        entries.next();
      }
    }
  }
}
