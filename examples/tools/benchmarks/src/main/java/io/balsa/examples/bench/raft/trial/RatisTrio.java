package io.balsa.examples.bench.raft.trial;

import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;

/**
 * Ratis over gRPC, with its ordered client. Two settings differ from the defaults: more requests may be in flight, and the
 * election timeout is one second, so that a busy machine causes no elections.
 */
final class RatisTrio implements Trio {
  private static final int REQUESTS_MAX = 65_536;
  private static final TimeDuration ELECTION_TIMEOUT = TimeDuration.ONE_SECOND;

  private final RaftGroup group;
  private final List<RaftServer> servers = new ArrayList<>();
  private volatile RaftServer leader;

  RatisTrio(Path dir, List<Integer> ports) throws Exception {
    List<RaftPeer> peers =
        ports.stream()
            .map(port ->
                RaftPeer.newBuilder().setId("n" + port).setAddress("127.0.0.1:" + port).build())
            .toList();
    group = RaftGroup.valueOf(RaftGroupId.valueOf(UUID.randomUUID()), peers);
    for (int i = 0; i < peers.size(); i++) {
      RaftProperties properties = properties();
      GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
      GrpcConfigKeys.Server.setPort(properties, ports.get(i));
      RaftServerConfigKeys.setStorageDir(properties, List.of(dir.resolve("n" + i).toFile()));
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(peers.get(i).getId())
              .setGroup(group)
              .setProperties(properties)
              .setStateMachine(new MapMachine())
              .build();
      server.start();
      servers.add(server);
    }
    leader = servers.get(0);
  }

  private static RaftProperties properties() {
    RaftProperties properties = new RaftProperties();

    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, ELECTION_TIMEOUT);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, ELECTION_TIMEOUT.multiply(2));
    RaftServerConfigKeys.Write.setElementLimit(properties, REQUESTS_MAX);
    RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, REQUESTS_MAX);
    return properties;
  }

  @Override
  public Client connect() {
    Await.until("there is a leader", DEADLINE, this::updateLeader);
    return new OrderedClient(
        RaftClient.newBuilder()
            .setProperties(properties())
            .setRaftGroup(group)
            .setLeaderId(leader.getId())
            .build());
  }

  private boolean updateLeader() {
    try {
      for (RaftServer server : servers) {
        if (server.getDivision(group.getGroupId()).getInfo().isLeaderReady()) {
          leader = server;
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record OrderedClient(RaftClient client) implements Client {
    @Override
    public CompletableFuture<?> put(int key, byte[] value) {
      return client
          .async()
          .send(Message.valueOf(UnsafeByteOperations.unsafeWrap(Trio.encode(key, value))))
          .thenAccept(reply -> {
            if (!reply.isSuccess()) {
              throw new IllegalStateException(reply.getException());
            }
          });
    }
  }

  private static final class MapMachine extends BaseStateMachine {
    final Map<Long, ByteString> values = new TreeMap<>();

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      LogEntryProto entry = transaction.getLogEntry();
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      ByteString command = entry.getStateMachineLogEntry().getLogData();
      values.put(command.asReadOnlyByteBuffer().getLong(), command.substring(Long.BYTES));
      return CompletableFuture.completedFuture(Message.EMPTY);
    }
  }
}
