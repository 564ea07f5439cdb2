package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireHistory;
import io.balsa.raft.server.wire.ClientWire.WireSubscribe;
import io.balsa.raft.server.wire.ClientWire.WireSubscribed;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the states with which the subscribers of a group begin. A gap can affect thousands at once, so equal queries share a
 * read, and only a few states are under way or wait for their callbacks. Confined to the lane of the {@link EventStream}.
 */
final class StateReads {
  private static final Logger log = LoggerFactory.getLogger(StateReads.class);
  private static final int READS_MAX = 8;
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  record State(WireHistory history, long index, Bytes result) {}

  private final ClusterClient client;
  private final String group;
  private final Queries queries;
  private final BiConsumer<Subscriber, State> receiver;

  /**
   * The subscribers that wait for a read, by their query. A subscriber never joins a read in flight, whose state may be older
   * than the subscriber's call.
   */
  private final Map<Optional<Bytes>, Set<Subscriber>> waiting = new LinkedHashMap<>();

  private final Set<Optional<Bytes>> underWay = new HashSet<>();

  StateReads(
      ClusterClient client, String group, Queries queries, BiConsumer<Subscriber, State> receiver) {
    this.client = client;
    this.group = group;
    this.queries = queries;
    this.receiver = receiver;
  }

  void add(Subscriber subscriber) {
    if (!subscriber.mailbox.isClosed()) {
      waiting.computeIfAbsent(subscriber.query, first -> new LinkedHashSet<>()).add(subscriber);
      sendNext();
    }
  }

  void remove(Subscriber subscriber) {
    waiting.computeIfPresent(
        subscriber.query, (query, same) -> same.remove(subscriber) && same.isEmpty() ? null : same);
  }

  private void sendNext() {
    if (underWay.size() < READS_MAX) {
      waiting.keySet().stream()
          .filter(query -> !underWay.contains(query))
          .findFirst()
          .ifPresent(this::send);
    }
  }

  private void send(Optional<Bytes> query) {
    Set<Subscriber> readers = Objects.requireNonNull(waiting.remove(query));
    underWay.add(query);
    WireSubscribe.Builder request = WireSubscribe.newBuilder();
    query.map(Protobuf::wrap).ifPresent(request::setQuery);
    var _ =
        queries
            .send(Kind.SUBSCRIBE, Protobuf.encode(request), client.timeout(), StateReads::decode)
            .whenCompleteAsync(
                (state, failure) -> {
                  if (failure == null) {
                    readers.forEach(reader -> receiver.accept(reader, state));
                  } else {
                    onFailure(readers, failure);
                  }
                  client.callbacks.afterReady(() -> client.eventLane.execute(() -> finish(query)));
                },
                client.eventLane);
  }

  private static State decode(Outcome.Committed<Bytes> answer) {
    WireSubscribed wire = Protobuf.decode(WireSubscribed.parser(), answer.result());
    return new State(wire.getHistory(), answer.id().index(), Protobuf.unwrap(wire.getState()));
  }

  private void onFailure(Set<Subscriber> readers, Throwable failure) {
    if (failure instanceof ReadFailedException read && read.reason() != RejectReason.TOO_LARGE) {
      log.warn(
          "subscribers can't read {}; retrying: {}",
          group,
          Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
      client.eventLane.schedule(RETRY_PAUSE, () -> readers.forEach(this::add));
    } else {
      readers.forEach(reader -> reader.mailbox.open(() -> reader.onFailure(failure)));
    }
  }

  private void finish(Optional<Bytes> query) {
    underWay.remove(query);
    sendNext();
  }
}
