package io.balsa.kv.server;

import static io.balsa.kv.server.MemberClient.assertFails;
import static io.balsa.kv.server.MemberClient.putRequest;
import static io.balsa.kv.server.MemberClient.rangeRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.HashKVRequest;
import io.balsa.kv.proto.HashKVResponse;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.Cluster;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Every member must reject an invalid request, and all members must have the same state afterwards. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
final class RejectedRequestsTest {
  private Cluster cluster;
  private final List<MemberClient> members = new ArrayList<>();

  @BeforeAll
  void start(@TempDir Path dir) throws Exception {
    cluster = TestClusters.start(dir, 3);
    for (int i = 0; i < 3; i++) {
      members.add(new MemberClient(cluster, i));
    }
  }

  @AfterAll
  void stop() throws Exception {
    for (MemberClient member : members) {
      member.close();
    }
    cluster.close();
  }

  @AfterEach
  void allMembersHoldTheSame() {
    long revision = members.get(0).put("the end of a test", "");
    List<HashKVResponse> hashes = new ArrayList<>();
    for (MemberClient member : members) {
      assertThat(member.get("the end of a test")).isEmpty();
      hashes.add(
          member.maintenance().hashKV(HashKVRequest.newBuilder().setRevision(revision).build()));
    }
    assertThat(hashes).extracting(HashKVResponse::getHash).containsOnly(hashes.get(0).getHash());
    assertThat(hashes)
        .extracting(HashKVResponse::getCompactRevision)
        .containsOnly(hashes.get(0).getCompactRevision());
  }

  @Test
  void rejectedTxnHasNoEffectOnAnyMember() {
    members.get(0).put("r", "1");
    long before = members.get(0).put("r", "2");
    RequestOp unknownLease =
        RequestOp.newBuilder().setRequestPut(putRequest("s", "1").toBuilder().setLease(99)).build();
    RequestOp unknownSortOrder =
        RequestOp.newBuilder()
            .setRequestRange(rangeRequest("r").toBuilder().setSortOrderValue(99))
            .build();
    for (MemberClient member : members) {
      assertTxnFails(KvError.LEASE_NOT_FOUND, member, unknownLease);
      assertTxnFails(KvError.INVALID_SORT_OPTION, member, unknownSortOrder);
      assertTxnFails(KvError.KEY_NOT_FOUND, member, RequestOp.getDefaultInstance());
    }
    for (MemberClient member : members) {
      assertThat(member.get("r")).isEqualTo("2");
      assertThat(member.kv().range(rangeRequest("r")).getHeader().getRevision()).isEqualTo(before);
    }
  }

  private static void assertTxnFails(KvError error, MemberClient member, RequestOp op) {
    assertFails(error, () -> member.kv().txn(txn(putOp("r", "never"), op)));
    assertFails(error, () -> member.kv().txn(txn(putOp("r", "never"), nested(op))));
  }

  /** A watch on the same connection must continue. */
  @Test
  void oversizedMessageFailsAndKeepsConnectionOpen() throws Exception {
    for (MemberClient member : members) {
      BlockingQueue<WatchResponse> seen = new LinkedBlockingQueue<>();
      BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
      StreamObserver<WatchRequest> watch =
          WatchGrpc.newStub(member.channel()).watch(collector(seen, failures));
      watch.onNext(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("u")))
              .build());
      assertThat(seen.poll(30, TimeUnit.SECONDS)).isNotNull();

      PutRequest huge =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("u"))
              .setValue(ByteString.copyFrom(new byte[3 << 20]))
              .build();
      assertThatThrownBy(() -> member.kv().put(huge))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
      assertFails(
          KvError.REQUEST_TOO_LARGE,
          () ->
              member
                  .kv()
                  .put(
                      huge.toBuilder().setValue(ByteString.copyFrom(new byte[1_572_864])).build()));

      member.put("u", "after");
      WatchResponse event = seen.poll(30, TimeUnit.SECONDS);
      assertThat(event).isNotNull();
      assertThat(event.getEvents(0).getKv().getValue().toStringUtf8()).isEqualTo("after");
      assertThat(failures).isEmpty();
      watch.onCompleted();
    }
  }

  private static StreamObserver<WatchResponse> collector(
      BlockingQueue<WatchResponse> seen, BlockingQueue<Throwable> failures) {
    return new StreamObserver<>() {
      @Override
      public void onNext(WatchResponse response) {
        seen.add(response);
      }

      @Override
      public void onError(Throwable failure) {
        failures.add(failure);
      }

      @Override
      public void onCompleted() {}
    };
  }

  private static TxnRequest txn(RequestOp... ops) {
    return TxnRequest.newBuilder().addAllSuccess(List.of(ops)).build();
  }

  private static RequestOp nested(RequestOp op) {
    return RequestOp.newBuilder().setRequestTxn(txn(op)).build();
  }

  private static RequestOp putOp(String key, String value) {
    return RequestOp.newBuilder().setRequestPut(putRequest(key, value)).build();
  }
}
