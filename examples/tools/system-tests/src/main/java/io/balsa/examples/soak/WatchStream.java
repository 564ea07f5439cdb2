package io.balsa.examples.soak;

import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.WatchCancelRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.testkit.cluster.ClusterMember;
import io.balsa.kv.testkit.process.HarnessException;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/** One stream for the whole run, on which watches come and go, as in etcd's Go client. For one thread. */
final class WatchStream {
  static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final BlockingClientCall<WatchRequest, WatchResponse> stream;

  WatchStream(ClusterMember member) {
    stream = WatchGrpc.newBlockingV2Stub(member.client().channel()).watch();
  }

  /** Creates a watch, waits for an event, and cancels the watch. */
  void watchOnce(long id, String prefix) {
    var create = KeySpan.ofPrefix(prefix).watch().setWatchId(id).setPrevKv(true);
    exchange(
        WatchRequest.newBuilder().setCreateRequest(create),
        response -> response.getEventsCount() > 0);
    var cancel = WatchCancelRequest.newBuilder().setWatchId(id);
    exchange(WatchRequest.newBuilder().setCancelRequest(cancel), WatchResponse::getCanceled);
  }

  private void exchange(WatchRequest.Builder request, Predicate<WatchResponse> isLast) {
    try {
      boolean isOpen = stream.write(request.build());
      WatchResponse response;
      do {
        response = isOpen ? stream.read(TIMEOUT.toSeconds(), TimeUnit.SECONDS) : null;
      } while (response != null && !isLast.test(response));
      if (response == null) {
        throw new HarnessException("the member has ended the stream");
      }
    } catch (StatusException | TimeoutException | InterruptedException e) {
      throw new HarnessException("the stream has failed: " + e, e);
    }
  }
}
