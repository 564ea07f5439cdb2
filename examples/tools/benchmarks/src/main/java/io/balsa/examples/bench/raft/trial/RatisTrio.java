package io.balsa.examples.bench.raft.trial;

import io.balsa.kv.testkit.process.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.netty.NettyConfigKeys;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Ratis over Netty with its defaults: a segmented log that is flushed per batch. Requests go directly to the leader's
 * server without a client connection. Two settings differ from the defaults. The limit of requests in flight is higher,
 * so that 8192 concurrent requests are accepted. The election timeout is one second, as for all libraries.
 */
final class RatisTrio implements Trio {
  private static final int REQUESTS_MAX = 65_536;
  private static final TimeDuration ELECTION_TIMEOUT = TimeDuration.ONE_SECOND;

  private final RaftGroup group;
  private final List<RaftServer> servers = new ArrayList<>();
  private volatile RaftServer leader;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  RatisTrio(Path dir, List<Integer> ports) throws Exception {
    List<RaftPeer> peers =
        ports.stream()
            .map(
                port ->
                    RaftPeer.newBuilder().setId("n" + port).setAddress("127.0.0.1:" + port).build())
            .toList();
    group = RaftGroup.valueOf(RaftGroupId.valueOf(UUID.randomUUID()), peers);
    for (int i = 0; i < peers.size(); i++) {
      RaftProperties properties = properties();
      NettyConfigKeys.Server.setHost(properties, "127.0.0.1");
      NettyConfigKeys.Server.setPort(properties, ports.get(i));
      RaftServerConfigKeys.setStorageDir(properties, List.of(dir.resolve("n" + i).toFile()));
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(peers.get(i).getId())
              .setGroup(group)
              .setProperties(properties)
              .setStateMachine(new Counter())
              .build();
      server.start();
      servers.add(server);
    }
    leader = servers.get(0);
  }

  private static RaftProperties properties() {
    RaftProperties properties = new RaftProperties();
    RaftConfigKeys.Rpc.setType(properties, SupportedRpcType.NETTY);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, ELECTION_TIMEOUT);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, ELECTION_TIMEOUT.multiply(2));
    RaftServerConfigKeys.Write.setElementLimit(properties, REQUESTS_MAX);
    RaftClientConfigKeys.Async.setOutstandingRequestsMax(properties, REQUESTS_MAX);
    return properties;
  }

  @Override
  public void findLeader() {
    Await.until("there is a leader", DEADLINE, this::updateLeader);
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

  @Override
  public void propose(byte[] command, BiConsumer<@Nullable Object, @Nullable Throwable> done) {
    Message message = Message.valueOf(UnsafeByteOperations.unsafeWrap(command));
    try {
      var ignored =
          submit(message)
              .whenComplete(
                  (reply, failure) ->
                      done.accept(
                          reply,
                          failure != null || reply.isSuccess() ? failure : reply.getException()));
    } catch (IOException e) {
      done.accept(null, e);
    }
  }

  private CompletableFuture<RaftClientReply> submit(Message message) throws IOException {
    return leader.submitClientRequestAsync(
        RaftClientRequest.newBuilder()
            .setClientId(client)
            .setServerId(leader.getId())
            .setGroupId(group.getGroupId())
            .setCallId(calls.incrementAndGet())
            .setMessage(message)
            .setType(RaftClientRequest.writeRequestType())
            .build());
  }

  @Override
  public void close() throws IOException {
    for (RaftServer server : servers) {
      server.close();
    }
  }

  /** Counts commands in memory. */
  private static final class Counter extends BaseStateMachine {
    private final AtomicLong count = new AtomicLong();

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      LogEntryProto entry = transaction.getLogEntry();
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      byte[] result = ByteBuffer.allocate(Long.BYTES).putLong(count.incrementAndGet()).array();
      return CompletableFuture.completedFuture(
          Message.valueOf(UnsafeByteOperations.unsafeWrap(result)));
    }
  }
}
