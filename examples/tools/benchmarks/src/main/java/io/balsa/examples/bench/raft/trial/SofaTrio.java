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
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import io.balsa.kv.testkit.process.Await;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.DBOptions;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.TickerType;

/**
 * SOFAJRaft with its defaults: RocksDB with a synchronous write per batch, and the Bolt transport. This class
 * replaces the default {@code Statistics} object with its own, which has the same settings, to read the number of
 * write-ahead log flushes.
 */
final class SofaTrio implements Trio {
  private static final int ELECTION_TIMEOUT_MILLIS = 1_000;

  private final List<RaftGroupService> services = new ArrayList<>();
  private final Statistics statistics = new Statistics();
  private volatile Node leader;

  SofaTrio(Path dir, List<Integer> ports) throws Exception {
    // All nodes share this pool, which rejects tasks when it is full.
    System.setProperty("jraft.closure.threadpool.size.max", "1024");
    statistics.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
    DBOptions options = StorageOptionsFactory.getDefaultRocksDBOptions();
    StorageOptionsFactory.registerRocksDBOptions(
        RocksDBLogStorage.class, options.setStatistics(statistics));
    List<PeerId> peers = ports.stream().map(port -> new PeerId("127.0.0.1", port)).toList();
    for (PeerId self : peers) {
      Path data = Files.createDirectories(dir.resolve("n" + self.getPort()));
      var service = new RaftGroupService("bench", self, options(data, peers));
      service.start();
      services.add(service);
    }
    leader = services.get(0).getRaftNode();
  }

  private NodeOptions options(Path data, List<PeerId> peers) {
    NodeOptions node = new NodeOptions();
    node.setElectionTimeoutMs(ELECTION_TIMEOUT_MILLIS);
    node.setInitialConf(new Configuration(peers));
    node.setFsm(new Nothing());
    node.setLogUri(data.resolve("log").toString());
    node.setRaftMetaUri(data.resolve("meta").toString());
    node.getRaftOptions().setOpenStatistics(false);
    return node;
  }

  @Override
  public void findLeader() {
    leader =
        Await.present(
            "there is a leader",
            DEADLINE,
            () ->
                services.stream()
                    .map(RaftGroupService::getRaftNode)
                    .filter(Node::isLeader)
                    .findFirst());
  }

  @Override
  public void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    Closure closure =
        status ->
            done.accept(
                status, status.isOk() ? null : new IllegalStateException(status.toString()));
    leader.apply(new Task(ByteBuffer.wrap(command), closure));
  }

  @Override
  public long nativeFlushes() {
    return statistics.getTickerCount(TickerType.WAL_FILE_SYNCED);
  }

  @Override
  public void close() throws Exception {
    services.forEach(RaftGroupService::shutdown);
    for (RaftGroupService service : services) {
      service.join();
    }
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
