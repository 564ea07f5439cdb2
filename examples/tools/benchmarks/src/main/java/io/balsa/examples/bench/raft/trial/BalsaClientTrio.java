package io.balsa.examples.bench.raft.trial;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.server.RaftServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Three servers and one client of Balsa, for {@link Workload#CLIENTS}. */
final class BalsaClientTrio implements Trio {
  private static final String GROUP = "counter";

  private final List<RaftServer> servers = new ArrayList<>();
  private final List<LongSupplier> states = new ArrayList<>();
  private final RaftClient client;
  private final RaftGroup group;

  BalsaClientTrio(Path dir, List<Integer> ports) {
    String seeds =
        ports.stream()
            .map(port -> "n" + port + "=127.0.0.1:" + port)
            .collect(Collectors.joining(","));
    for (int port : ports) {
      var counter = new BalsaTrio.Counter<>(Bytes::ofLong);
      states.add(counter::commands);
      servers.add(
          RaftServer.builder("n" + port, dir.resolve("n" + port), seeds)
              .group(GROUP, state -> counter)
              .config(BalsaTrio.CONFIG)
              .start());
    }
    servers.get(0).admin().bootstrap();
    client = RaftClient.connect(seeds);
    group = client.group(GROUP);
  }

  @Override
  public void findLeader() {
    client.admin().awaitReady(DEADLINE);
  }

  @Override
  public void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    var ignored = group.propose(Bytes.wrap(command)).whenComplete(done);
  }

  @Override
  public List<LongSupplier> states() {
    return states;
  }

  @Override
  public void close() {
    client.close();
    servers.forEach(RaftServer::close);
  }
}
