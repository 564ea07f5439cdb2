package io.balsa.examples.bench.raft.trial;

import io.balsa.kv.testkit.process.Await;
import java.io.File;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeer.QuorumServer;

/**
 * ZooKeeper with the settings of its sample configuration, and Curator. Clients connect to the leader, which saves them a hop.
 * Subscribers use persistent watches, whose events don't contain the value.
 */
final class ZooKeeperTrio implements Trio {
  private static final int FAST_LEADER_ELECTION = 3;
  private static final int TICK_MILLIS = 2_000;
  private static final int INIT_TICKS = 10;
  private static final int SYNC_TICKS = 5;
  private static final int NO_LIMIT = 0;

  private final List<QuorumPeer> servers = new ArrayList<>();

  /** @param ports three for each server */
  ZooKeeperTrio(Path dir, List<Integer> ports) throws Exception {
    System.setProperty("zookeeper.admin.enableServer", "false");
    Iterator<InetSocketAddress> addresses =
        ports.stream().map(port -> new InetSocketAddress("127.0.0.1", port)).iterator();
    Map<Long, QuorumServer> quorum = new TreeMap<>();
    for (long id = 1; id <= 3; id++) {
      quorum.put(id, new QuorumServer(id, addresses.next(), addresses.next(), addresses.next()));
    }
    for (QuorumServer self : quorum.values()) {
      File data = Files.createDirectories(dir.resolve("n" + self.id)).toFile();
      QuorumPeer server =
          new QuorumPeer(
              quorum,
              data,
              data,
              FAST_LEADER_ELECTION,
              self.id,
              TICK_MILLIS,
              INIT_TICKS,
              SYNC_TICKS,
              NO_LIMIT,
              ServerCnxnFactory.createFactory(self.clientAddr, NO_LIMIT));
      server.start();
      servers.add(server);
    }
    try (CuratorFramework client = connectToLeader()) {
      for (int key = 0; key < KEYS; key++) {
        client.create().forPath("/" + key);
      }
    }
  }

  private Optional<QuorumPeer> leader() {
    return servers.stream()
        .filter(server -> server.getPeerState() == QuorumPeer.ServerState.LEADING)
        .findAny();
  }

  private CuratorFramework connectToLeader() throws InterruptedException {
    Await.until("there is a leader", DEADLINE, () -> leader().isPresent());
    CuratorFramework client =
        CuratorFrameworkFactory.builder()
            .connectString("127.0.0.1:" + leader().orElseThrow().getClientPort())
            .ensembleTracker(false)
            .retryPolicy(new RetryNTimes(3, 100))
            .build();
    client.start();
    if (!client.blockUntilConnected((int) DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
      throw new IllegalStateException("can't connect to ZooKeeper's leader");
    }
    return client;
  }

  @Override
  public Client connect() throws InterruptedException {
    return new CuratorClient(connectToLeader());
  }

  private record CuratorClient(CuratorFramework curator) implements Client {
    @Override
    public CompletableFuture<?> put(int key, byte[] value) {
      CompletableFuture<CuratorEvent> result = new CompletableFuture<>();
      try {
        curator
            .setData()
            .inBackground((client, event) -> complete(result, event))
            .forPath("/" + key, value);
      } catch (Exception e) {
        result.completeExceptionally(e);
      }
      return result;
    }

    private static void complete(CompletableFuture<CuratorEvent> result, CuratorEvent event) {
      KeeperException.Code code = KeeperException.Code.get(event.getResultCode());
      if (code == KeeperException.Code.OK) {
        result.complete(event);
      } else {
        result.completeExceptionally(KeeperException.create(code));
      }
    }

    @Override
    public void subscribe(int key, Runnable listener) throws Exception {
      Watcher watcher =
          event -> {
            if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
              listener.run();
            }
          };
      curator
          .watchers()
          .add()
          .withMode(AddWatchMode.PERSISTENT)
          .usingWatcher(watcher)
          .forPath("/" + key);
    }
  }
}
