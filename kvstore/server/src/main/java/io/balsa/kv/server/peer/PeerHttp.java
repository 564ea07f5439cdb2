package io.balsa.kv.server.peer;

import com.google.gson.JsonArray;
import io.balsa.kv.etcd.EtcdSchema;
import io.balsa.kv.http.HostNames;
import io.balsa.kv.http.VersionEndpoint;
import io.balsa.kv.proto.members.MembersRequest;
import io.balsa.kv.proto.members.MembersResponse;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.HttpResponder;
import io.balsa.raft.transport.netty.UnknownPeerHandler;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Serves {@code /version} and {@code /members} on the peer port, and recognizes peers that run etcd. Thread-safe. */
public final class PeerHttp implements HttpResponder {
  /** What to do about a peer that runs etcd. */
  public static final String ETCD_ADVICE =
      "etcd and Balsa can't be members of one cluster. Either stop etcd on all members and start Balsa in its place,"
          + " or copy the running etcd to a separate cluster with balsactl standby (docs/store/moving.md)";

  private static final String JSON = "Content-Type: application/json";
  private static final String TEXT = "Content-Type: text/plain; charset=utf-8";

  private final UnknownPeerHandler queries;
  private final HostNames names;

  PeerHttp(UnknownPeerHandler queries, HostNames names) {
    this.names = names;
    this.queries = queries;
  }

  @Override
  public CompletableFuture<Bytes> respond(
      String method, String target, Map<String, String> headers) {
    String path = target.replaceFirst("^https?://[^/]*", "").replaceFirst("[?].*", "");
    if (path.equals("/raft") || path.startsWith("/raft/")) {
      // Send no response to etcd's Raft requests, because etcd concludes from some status codes
      // that it was removed from its cluster.
      return CompletableFuture.failedFuture(
          new IllegalStateException("the peer runs etcd, but " + ETCD_ADVICE));
    }
    CompletableFuture<Reply> answer =
        names.isForeign(headers::get)
            ? CompletableFuture.completedFuture(
                new Reply("421 Misdirected Request", List.of(TEXT), "unknown host name\n"))
            : reply(method, path);
    return answer.thenApply(reply -> reply.encode(!method.equals("HEAD")));
  }

  private CompletableFuture<Reply> reply(String method, String path) {
    if (!path.equals("/version") && !path.equals("/members")) {
      return CompletableFuture.completedFuture(
          new Reply("404 Not Found", List.of(TEXT), "404 page not found\n"));
    }
    if (!method.equals("GET")) {
      return CompletableFuture.completedFuture(
          new Reply("405 Method Not Allowed", List.of(TEXT, "Allow: GET"), "Method Not Allowed\n"));
    }
    if (path.equals("/version")) {
      return CompletableFuture.completedFuture(
          new Reply("200 OK", List.of(JSON), VersionEndpoint.JSON));
    }
    return queries
        .answer(
            Bytes.wrap(MembersRequest.newBuilder().setLinearizable(false).build().toByteArray()))
        .thenApply(answer -> members(PeerPortClient.parse(answer)))
        .exceptionally(failure ->
            new Reply("503 Service Unavailable", List.of(TEXT), "the member hasn't started\n"));
  }

  private static Reply members(MembersResponse cluster) {
    JsonArray members = new JsonArray();
    cluster.getMembersList().forEach(member -> members.add(EtcdSchema.json(member)));
    String id = "X-Etcd-Cluster-Id: " + Long.toHexString(cluster.getClusterId());
    return new Reply("200 OK", List.of(JSON, id), members + "\n");
  }

  private record Reply(String status, List<String> headers, String body) {
    Bytes encode(boolean withBody) {
      return Bytes.utf8(
          "HTTP/1.1 %s\r\n%s\r\nContent-Length: %s\r\nConnection: close\r\n\r\n%s"
              .formatted(
                  status,
                  String.join("\r\n", headers),
                  Bytes.utf8(body).size(),
                  withBody ? body : ""));
    }
  }
}
