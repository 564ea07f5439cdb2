package io.balsa.kv.ctl.keys;

import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Pause;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchGrpc;
import io.balsa.kv.proto.WatchProgressRequest;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A watch that continues on another member if its own fails. One thread reads the responses; another one may request the
 * progress.
 */
final class WatchStream {
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  private final WatchGrpc.WatchBlockingV2Stub stub;
  private final WatchCreateRequest request;
  private long nextRevision;
  private boolean wasCreated;
  private volatile @Nullable BlockingClientCall<WatchRequest, WatchResponse> call;

  WatchStream(Client client, WatchCreateRequest request) {
    this.stub = client.stream(WatchGrpc::newBlockingV2Stub).withInterceptors(requiringLeader());
    this.request = request;
    this.nextRevision = request.getStartRevision();
  }

  /** Lets a member end the stream when it loses its leader, so that the watch continues elsewhere. */
  private static ClientInterceptor requiringLeader() {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    return MetadataUtils.newAttachHeadersInterceptor(metadata);
  }

  /**
   * Waits for the next events, the next progress notification, or the cancellation.
   *
   * @throws StatusRuntimeException if no member accepts the watch
   */
  WatchResponse next() throws InterruptedException {
    while (true) {
      try {
        WatchResponse response = open().read();
        if (response == null) {
          call = null;
        } else if (response.getCreated() && !response.getCanceled()) {
          wasCreated = true;
          nextRevision = Math.max(nextRevision, request.getStartRevision());
          if (nextRevision == 0) {
            nextRevision = response.getHeader().getRevision() + 1;
          }
        } else {
          if (!response.getCanceled()) {
            nextRevision = Math.max(nextRevision, deliveredThrough(response) + 1);
          }
          return response;
        }
      } catch (StatusException e) {
        call = null;
        if (!wasCreated || e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
          throw e.getStatus().asRuntimeException();
        }
        Pause.of(RETRY_INTERVAL);
      }
    }
  }

  /** While a watch catches up, the header that etcd sends has a newer revision than the events. */
  private static long deliveredThrough(WatchResponse response) {
    int events = response.getEventsCount();
    return events == 0
        ? response.getHeader().getRevision()
        : response.getEvents(events - 1).getKv().getModRevision();
  }

  /** Sends the request now, and not at the first call of {@link #next}. */
  void connect() throws InterruptedException {
    try {
      var unused = open();
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    }
  }

  private BlockingClientCall<WatchRequest, WatchResponse> open()
      throws InterruptedException, StatusException {
    BlockingClientCall<WatchRequest, WatchResponse> current = call;
    if (current == null) {
      current = stub.watch();
      var unused =
          current.write(
              WatchRequest.newBuilder()
                  .setCreateRequest(request.toBuilder().setStartRevision(nextRevision))
                  .build());
      call = current;
    }
    return current;
  }

  void requestProgress() throws InterruptedException {
    BlockingClientCall<WatchRequest, WatchResponse> current = call;
    if (current != null) {
      try {
        var unused =
            current.write(
                WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
      } catch (StatusException e) {
        throw e.getStatus().asRuntimeException();
      }
    }
  }
}
