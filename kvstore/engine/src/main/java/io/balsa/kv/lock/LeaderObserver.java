package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KvError;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.WatchRequest;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.watch.WatchHub;
import io.balsa.kv.watch.WatchSink;
import io.balsa.kv.watch.WatchStream;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Streams an election to a client: each leader, and each value that the leader proclaims. The stream may skip a leader
 * that was quickly replaced, but never the current leader.
 *
 * <p>Reads and watches never overlap, so the responses are in order.
 */
final class LeaderObserver {
  /*
   *            no leader                 first put
   *    READ ─────────────────► AWAIT ─────────────────┐
   *     ▲ │                                           ▼
   *     │ └─────────────── leader: send ──────────► FOLLOW ──┐ put: send
   *     │                                             │ ▲────┘
   *     └────────────── leader's key deleted ─────────┘
   *
   * The states AWAIT and FOLLOW each open a watch on a new watch stream. If the start revision of a
   * watch is compacted, the observer returns to READ. The state READ sends the current leader even
   * if the client isn't ready. At most one such response is buffered: the next READ starts after a
   * watch response, and the hub sends watch responses only while the client is ready.
   */
  private final LockQueue queue;
  private final WatchHub hub;
  private final StreamCall<LeaderResponse> call;

  private final MemoryBudget.Reservation unread;
  private volatile @Nullable WatchStream stream;

  /** The size of the responses since the client was last ready. Guarded by {@code this}. */
  private long unreadBytes;

  LeaderObserver(LockQueue queue, WatchHub hub, StreamCall<LeaderResponse> call) {
    this.queue = queue;
    this.hub = hub;
    this.call = call;
    this.unread = call.memory().openReservation();
  }

  void start() {
    call.onReady(this::onReady);
    call.onEnd(this::onCancel);
    handleHolder(queue.kv().readLinearizable(call, queue::holder));
  }

  private void onReady() {
    clearUnread();
    WatchStream current = stream;
    if (current != null) {
      current.onReady();
    }
  }

  private void onCancel() {
    unread.close();
    WatchStream current = stream;
    if (current != null) {
      current.onCancel();
    }
  }

  private void handleHolder(CompletableFuture<LockQueue.Holder> reading) {
    var unused =
        reading.whenComplete(
            (result, failure) -> {
              if (call.isClosed()) {
                return;
              }
              if (failure != null) {
                call.fail(failure);
              } else {
                onHolder(result);
              }
            });
  }

  private void onHolder(LockQueue.Holder result) {
    long next = result.revision() + 1;
    if (result.holder().isPresent()) {
      KeyValue leader = result.holder().get();
      sendLeader(queue.kv().headerAt(result.revision()), leader);
      call.memory().clear();
      watch(new FollowWatch(), key(leader.getKey()).setStartRevision(next));
    } else {
      call.memory().clear();
      WatchCreateRequest.Builder allTickets = key(queue.prefix()).setRangeEnd(queue.prefixEnd());
      watch(new AwaitWatch(), allTickets.addFilters(FilterType.NODELETE).setStartRevision(next));
    }
  }

  private static WatchCreateRequest.Builder key(ByteString key) {
    return WatchCreateRequest.newBuilder().setKey(key);
  }

  private void sendLeader(ResponseHeader header, KeyValue leader) {
    call.send(LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
    countUnread(leader.getSerializedSize());
    if (call.isReady()) {
      clearUnread();
    }
  }

  /** Counts the responses in the transport, which outlive the read or the watch that has reserved their memory. */
  private synchronized void countUnread(long sentBytes) {
    unreadBytes += sentBytes * call.memory().copies();
    unread.set(unreadBytes);
  }

  private synchronized void clearUnread() {
    unreadBytes = 0;
    unread.set(0);
  }

  private void watch(ObserverWatch step, WatchCreateRequest.Builder request) {
    step.request = request.build();
    WatchStream next = hub.newStream(step);
    step.stream = next;
    stream = next; // Stored before open(): an open stream may wait for an onReady() call.
    next.open();
    if (call.isClosed()) {
      next.onCancel();
    }
  }

  /** A watch with a separate watch stream. Confined to the hub's thread after the stream is opened. */
  private abstract class ObserverWatch implements WatchSink {
    @Nullable WatchCreateRequest request;
    @Nullable WatchStream stream;

    /** Whether the watch has ended. Further responses are ignored, because the next read or watch covers them. */
    private boolean hasEnded;

    /** Handles an event. Returns the next step, or null to continue watching. */
    abstract @Nullable Runnable onEvent(Event event, ResponseHeader header);

    @Override
    public final boolean isReady() {
      return call.isReady();
    }

    @Override
    public final void pullRequest() {
      WatchCreateRequest createRequest = request;
      request = null;
      if (createRequest != null && stream != null) {
        stream.onRequest(WatchRequest.newBuilder().setCreateRequest(createRequest).build());
      }
    }

    @Override
    public final void send(WatchResponse response) {
      if (hasEnded) {
        return;
      }
      if (KeyDeletionWaiter.isRefusal(response)) {
        end(() -> call.fail(KvError.TOO_MANY_REQUESTS.exception()));
      } else if (response.getCanceled()) {
        end(() -> handleHolder(queue.kv().readApplied(call, queue::holder)));
      }
      for (Event event : response.getEventsList()) {
        if (!hasEnded) {
          Runnable next = onEvent(event, response.getHeader());
          if (next != null) {
            end(next);
          }
        }
      }
    }

    private void end(Runnable next) {
      hasEnded = true;
      if (stream != null) {
        stream.onCancel();
      }
      next.run();
    }

    @Override
    public final void fail(KvError error) {
      if (!hasEnded) {
        hasEnded = true;
        call.fail(error.exception());
      }
    }
  }

  /** Waits for the first key to be created in an empty queue. The owner of that key is the leader. */
  private final class AwaitWatch extends ObserverWatch {
    @Override
    Runnable onEvent(Event event, ResponseHeader header) {
      KeyValue leader = event.getKv();
      sendLeader(header.toBuilder().setRevision(leader.getModRevision()).build(), leader);
      return () ->
          watch(
              new FollowWatch(),
              key(leader.getKey()).setStartRevision(leader.getModRevision() + 1));
    }
  }

  /** Watches the leader's key. After its deletion, a local read finds the next leader without a read barrier. */
  private final class FollowWatch extends ObserverWatch {
    @Override
    @Nullable Runnable onEvent(Event event, ResponseHeader header) {
      if (event.getType() == Event.EventType.DELETE) {
        return () -> handleHolder(queue.kv().readApplied(call, queue::holder));
      }
      sendLeader(header, event.getKv());
      return null;
    }
  }
}
