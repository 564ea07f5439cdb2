package io.balsa.examples.bench.raft.trial;

import io.balsa.raft.client.RaftClient;
import io.balsa.raft.client.RemoteGroup;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;
import io.balsa.raft.transport.netty.NettyDialer;
import io.balsa.raft.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Three servers and one client of Balsa, for {@link Workload#CLIENTS}. */
final class BalsaClientTrio implements Trio {
  private final List<RaftServer<Long>> servers = new ArrayList<>();
  private final List<LongSupplier> states = new ArrayList<>();
  private final RaftClient client;
  private final RemoteGroup<Long> group;

  BalsaClientTrio(Path dir, List<Integer> ports) {
    var addresses = BalsaTrio.addresses(ports);
    for (NodeId self : addresses.keySet()) {
      var counter = new BalsaTrio.Counter();
      states.add(counter::commands);
      servers.add(
          RaftServer.builder(
                  self, dir.resolve(self.value()), (id, state) -> counter, ResultCodec.LONG)
              .transport(NettyTransport.between(self, addresses))
              .initialGroups(1, addresses.keySet())
              .config(BalsaTrio.CONFIG)
              .start());
    }
    client = RaftClient.connect(NettyDialer.plaintext(), "127.0.0.1:" + ports.get(0));
    group = client.group(GroupId.of(0), ResultCodec.LONG);
  }

  @Override
  public void findLeader() {
    servers.get(0).nodes().values().forEach(node -> node.awaitLeader(DEADLINE));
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
