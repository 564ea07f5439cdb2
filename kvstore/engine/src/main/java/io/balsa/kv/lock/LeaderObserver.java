package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.call.StreamCall;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.WatchCreateRequest;
import io.balsa.kv.proto.WatchCreateRequest.FilterType;
import io.balsa.kv.proto.election.LeaderResponse;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.watch.WatchHub;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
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
  private volatile @Nullable LocalWatch watch;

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
    then(queue.kv().readLinearizable(call, queue::holder), this::onHolder);
  }

  private void onReady() {
    clearUnread();
    LocalWatch current = watch;
    if (current != null) {
      current.onReady();
    }
  }

  private void onCancel() {
    unread.close();
    LocalWatch current = watch;
    if (current != null) {
      current.cancel();
    }
  }

  /** Continues with the result of a read or a watch, unless the call has ended. */
  private <T> void then(CompletableFuture<T> step, Consumer<T> next) {
    var _ =
        step.whenComplete((result, failure) -> {
          if (failure != null) {
            call.fail(failure);
          } else if (!call.isClosed()) {
            next.accept(result);
          }
        });
  }

  /** Finds the next leader. Needs no read barrier, because this member has applied the end of the previous one. */
  private void readAgain() {
    then(queue.kv().readApplied(call, queue::holder), this::onHolder);
  }

  private void onHolder(LockQueue.Holder result) {
    long next = result.revision() + 1;
    result.holder().ifPresent(leader -> sendLeader(queue.kv().headerAt(result.revision()), leader));
    call.memory().clear();
    result
        .holder()
        .ifPresentOrElse(leader -> follow(leader.getKey(), next), () -> awaitLeader(next));
  }

  /** Waits for the first key to be created in an empty queue. The owner of that key is the leader. */
  private void awaitLeader(long fromRevision) {
    var tickets =
        new KeySpan(queue.prefix(), queue.prefixEnd()).watch().addFilters(FilterType.NODELETE);
    then(
        open(tickets.setStartRevision(fromRevision), (event, header) -> true),
        first -> first.map(Event::getKv).ifPresentOrElse(this::onElected, this::readAgain));
  }

  private void onElected(KeyValue leader) {
    sendLeader(queue.kv().headerAt(leader.getModRevision()), leader);
    follow(leader.getKey(), leader.getModRevision() + 1);
  }

  /** Sends each value of the leader's key until it is deleted. */
  private void follow(ByteString key, long fromRevision) {
    var changes = WatchCreateRequest.newBuilder().setKey(key).setStartRevision(fromRevision);
    then(open(changes, this::sendUnlessDeleted), deleted -> readAgain());
  }

  /** Sends the client the leader's new value, unless the event deletes the leader's key. Returns whether the key was deleted. */
  private boolean sendUnlessDeleted(Event event, ResponseHeader header) {
    boolean isDeleted = event.getType() == Event.EventType.DELETE;
    if (!isDeleted) {
      sendLeader(header, event.getKv());
    }
    return isDeleted;
  }

  private CompletableFuture<Optional<Event>> open(
      WatchCreateRequest.Builder request, BiPredicate<Event, ResponseHeader> onEvent) {
    LocalWatch next = new LocalWatch(hub, List.of(request.build()), call::isReady, onEvent);
    watch = next; // Stored first, because an open watch may wait for a call of onReady().
    CompletableFuture<Optional<Event>> ended = next.open();
    if (call.isClosed()) {
      next.cancel();
    }
    return ended;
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
}
