package io.balsa.examples.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.kv.testkit.process.FreePorts;
import io.balsa.raft.RaftNode;
import io.balsa.raft.memory.MemoryLogStore;
import io.balsa.raft.memory.MemorySnapshotStore;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.recipes.AdminServer;
import io.balsa.raft.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Manages members with the commands of docs/library/members.md. */
@Timeout(120)
class AdminTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");

  private static RaftNode<?> start(NodeId self, String address, String first) {
    return RaftNode.builder(self, new Counter())
        .initialVoters(List.of(N1))
        .transport(
            NettyTransport.builder(self)
                .peers(NettyTransport.parseAddresses("n1=" + first))
                .peer(self, address)
                .build())
        .logStore(new MemoryLogStore())
        .snapshotStore(new MemorySnapshotStore())
        .start();
  }

  private static HttpResponse<String> send(
      AdminServer server, String method, String path, String body)
      throws IOException, InterruptedException {
    URI uri = URI.create("http://localhost:" + server.port() + path);
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(uri).method(method, BodyPublishers.ofString(body)).build(),
            BodyHandlers.ofString());
  }

  @Test
  void operatorAddsAMemberThatLeavesAgain() throws IOException, InterruptedException {
    List<Integer> ports = FreePorts.take(2);
    String address1 = "127.0.0.1:" + ports.get(0);
    String address2 = "127.0.0.1:" + ports.get(1);
    try (RaftNode<?> n1 = start(N1, address1, address1);
        RaftNode<?> n2 = start(N2, address2, address1);
        AdminServer server1 = AdminServer.start(n1, 0);
        AdminServer server2 = AdminServer.start(n2, 0)) {
      CountDownLatch isVoter = new CountDownLatch(1);
      n2.addListener(
          status -> {
            if (status.membership().voters().contains(N2)) {
              isVoter.countDown();
            }
          });
      assertThat(send(server1, "DELETE", "/members/n1", "").statusCode()).isEqualTo(400);

      assertThat(send(server2, "GET", "/ready", "").body()).contains("n2 isn't a member yet");
      assertThat(send(server1, "GET", "/status", "").body())
          .contains("\"id\": \"n1\", \"kind\": \"voter\", \"address\": \"" + address1 + '"');

      HttpResponse<String> added = send(server1, "PUT", "/members/n2", address2);
      assertThat(added.statusCode()).as(added.body()).isEqualTo(200);
      isVoter.await();
      HttpResponse<String> status = send(server2, "GET", "/ready", "");
      assertThat(status.statusCode()).as(status.body()).isEqualTo(200);

      HttpResponse<String> left = send(server2, "DELETE", "/members/n2", "");
      assertThat(left.body()).isEqualTo("n2 has left the group\n");
      assertThat(n1.status().membership().voters()).containsExactly(N1);
      assertThat(n2.status().participation()).isEqualTo(Participation.REMOVED);
    }
  }
}
