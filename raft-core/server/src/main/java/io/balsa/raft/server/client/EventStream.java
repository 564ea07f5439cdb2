package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.ReadFailedException;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.events.EventFeed;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.server.events.FilterIndex;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireEventPoll;
import io.balsa.raft.server.wire.ClientWire.WireEvents;
import io.balsa.raft.server.wire.ClientWire.WireHistory;
import io.balsa.raft.server.wire.ClientWire.WireSubscribe;
import io.balsa.raft.server.wire.ClientWire.WireSubscribed;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the events of one group for all subscribers of a client, with one poll. Each subscriber has its own position in the
 * log, so any replica can answer, and a repeated or late response does no harm. Thread-safe; the polls are confined to a lane.
 */
final class EventStream {
  private static final Logger log = LoggerFactory.getLogger(EventStream.class);

  /** Grows after repeated timeouts, so that a large response can pass a slow link. */
  private static final Duration POLL_TIMEOUT = EventFeed.PATIENCE.plusSeconds(2);

  private static final int TIMEOUTS_PER_DOUBLING = 3;
  private static final int TIMEOUT_DOUBLINGS_MAX = 4;
  private static final int QUICK_RETRIES_MAX = 50;
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** Subscribers that join within this time cause one new poll. */
  private static final Duration JOIN_PAUSE = Duration.ofMillis(5);

  private static final int FILTER_OVERHEAD_BYTES = 16;
  private static final int FILTER_BYTES_MAX = EventFeed.POLL_BYTES_MAX - 64;

  final String group;
  final Callbacks callbacks;

  private final ClusterClient client;
  private final Queries queries;
  private final ReadRoute route;
  private final RaftRuntime.Lane lane;
  private final long id;

  // The following fields are guarded by the monitor of this object.
  private final Set<Subscriber> subscribers = new LinkedHashSet<>();
  private long filterBytes;

  // Only the lane uses the remaining fields.

  /** The subscribers that have a position in {@link #history}. */
  private final FilterIndex<Subscriber> following = new FilterIndex<>();

  private WireHistory history = WireHistory.getDefaultInstance();

  /** The hosts that were asked for events which a replica has lacked. Subscribers read again only after all were asked. */
  private final Set<String> probed = new HashSet<>();

  /** The latest poll, whose response causes the next one. */
  private @Nullable Poll latest;

  private boolean isScheduled;
  private int failures;
  private int timeouts;

  private record Poll(
      String host, WireHistory history, long afterIndex, Set<Filter> filters, long deadline) {
    boolean covers(Subscriber subscriber) {
      return afterIndex <= subscriber.index && filters.contains(subscriber.filter);
    }
  }

  EventStream(ClusterClient client, String group, Queries queries, ReadRoute route) {
    this.client = client;
    this.group = group;
    this.queries = queries;
    this.route = route;
    this.lane = client.eventLane;
    this.callbacks = client.callbacks;
    this.id = client.runtime().random().nextLong();
  }

  Subscriber subscribe(
      Filter filter, Optional<Bytes> query, Consumer<Bytes> onState, Consumer<Published> onEvent) {
    Subscriber subscriber = new Subscriber(this, filter, query, onState, onEvent);
    synchronized (this) {
      if (filterBytes + bytesOf(filter) > FILTER_BYTES_MAX) {
        throw new IllegalStateException(
            "the keys of this client's subscriptions to "
                + group
                + " would exceed 1 MiB; close some, or subscribe to a prefix");
      }
      filterBytes += bytesOf(filter);
      subscribers.add(subscriber);
    }
    read(subscriber);
    return subscriber;
  }

  private static long bytesOf(Filter filter) {
    return (long) FILTER_OVERHEAD_BYTES + filter.key().size();
  }

  synchronized void remove(Subscriber subscriber) {
    if (subscribers.remove(subscriber)) {
      filterBytes -= bytesOf(subscriber.filter);
      lane.execute(() -> following.remove(subscriber.filter, subscriber));
    }
  }

  /** Call it after the lane was shut down, which closes all later subscribers. */
  void close() {
    subscribers().forEach(Subscriber::close);
  }

  private synchronized List<Subscriber> subscribers() {
    return List.copyOf(subscribers);
  }

  /** Gets a state and a position for a subscriber whose mailbox is suspended. */
  void read(Subscriber subscriber) {
    if (!lane.tryExecute(() -> sendRead(subscriber))) {
      subscriber.close();
    }
  }

  void readLater(Subscriber subscriber) {
    lane.schedule(RETRY_PAUSE, () -> sendRead(subscriber));
  }

  private void sendRead(Subscriber subscriber) {
    if (subscriber.mailbox.isClosed()) {
      return;
    }
    WireSubscribe.Builder request = WireSubscribe.newBuilder();
    subscriber.query.map(Protobuf::wrap).ifPresent(request::setQuery);
    var unused =
        queries
            .send(Kind.SUBSCRIBE, Protobuf.encode(request), client.timeout(), answer -> answer)
            .whenComplete(
                (answer, failure) ->
                    lane.execute(
                        failure == null
                            ? () -> onRead(subscriber, answer)
                            : () -> onReadFailed(subscriber, failure)));
  }

  private void onReadFailed(Subscriber subscriber, Throwable failure) {
    if (!(failure instanceof ReadFailedException read) || read.reason() == RejectReason.TOO_LARGE) {
      following.remove(subscriber.filter, subscriber);
      subscriber.mailbox.open(() -> subscriber.onFailure(failure));
    } else if (!subscriber.mailbox.isClosed()) {
      log.warn(
          "a subscriber can't read {}; retrying: {}",
          group,
          Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
      readLater(subscriber);
    }
  }

  private void onRead(Subscriber subscriber, Outcome.Committed<Bytes> answer) {
    if (subscriber.mailbox.isClosed()) {
      return;
    }
    WireSubscribed read = Protobuf.decode(WireSubscribed.parser(), answer.result());
    if (!read.getHistory().equals(history)) {
      leaveHistory();
      history = read.getHistory();
    }
    subscriber.index = answer.id().index();
    following.add(subscriber.filter, subscriber);
    subscriber.mailbox.open(() -> subscriber.deliver(Protobuf.unwrap(read.getState())));
    if (latest == null || !latest.covers(subscriber)) {
      pollAfter(latest == null ? Duration.ZERO : JOIN_PAUSE);
    }
  }

  private void leaveHistory() {
    subscribers().forEach(subscriber -> subscriber.mailbox.onGap());
    latest = null;
    probed.clear();
  }

  private void pollAfter(Duration pause) {
    if (!isScheduled) {
      isScheduled = true;
      lane.schedule(
          pause,
          () -> {
            isScheduled = false;
            if (latest == null
                || probed.isEmpty()) { // A probe isn't held, so the next poll follows soon.
              poll();
            }
          });
    }
  }

  private void poll() {
    latest = null;
    Set<Filter> filters = new LinkedHashSet<>();
    long afterIndex = Long.MAX_VALUE;
    for (Filter filter : following.filters()) {
      for (Subscriber subscriber : following.ownersOf(filter)) {
        if (subscriber.mailbox.isOpen()) {
          filters.add(filter);
          afterIndex = Math.min(afterIndex, subscriber.index);
        }
      }
    }
    if (filters.isEmpty()) {
      probed.clear();
      return;
    }
    Optional<String> host = probed.isEmpty() ? route.choose() : nextToProbe().or(route::choose);
    if (host.isPresent()) {
      send(host.get(), afterIndex, filters);
    } else {
      retry();
    }
  }

  private void retry() {
    if (failures == QUICK_RETRIES_MAX) {
      log.warn(
          "the subscribers of {} receive no events, because no replica serves them; retrying. See RaftAdmin.status",
          group);
    }
    pollAfter(failures < QUICK_RETRIES_MAX ? Calls.backoff(failures) : RETRY_PAUSE);
    failures++;
  }

  private Optional<String> nextToProbe() {
    return client.hosts().known().stream().filter(host -> !probed.contains(host)).findFirst();
  }

  private void send(String host, long afterIndex, Set<Filter> filters) {
    WireEventPoll.Builder wire =
        WireEventPoll.newBuilder()
            .setStream(id)
            .setHistory(history)
            .setAfter(afterIndex)
            .setIsProbe(!probed.isEmpty());
    filters.forEach(filter -> wire.addFilters(filter.toWire()));
    Duration timeout =
        POLL_TIMEOUT.multipliedBy(
            1L << Math.min(timeouts / TIMEOUTS_PER_DOUBLING, TIMEOUT_DOUBLINGS_MAX));
    Poll poll =
        new Poll(
            host, history, afterIndex, filters, client.runtime().nanoTime() + timeout.toNanos());
    latest = poll;
    var unused =
        route
            .sendTo(host, Kind.EVENTS, Protobuf.encode(wire), timeout)
            .thenAccept(outcome -> lane.execute(() -> onOutcome(poll, outcome)));
  }

  @SuppressWarnings("ReferenceEquality") // Two polls may ask for the same.
  private void onOutcome(Poll poll, Outcome<Bytes> outcome) {
    if (!(outcome instanceof Outcome.Committed<Bytes> answer)) {
      if (poll == latest) {
        onFailure(poll);
      }
    } else if (poll.history().equals(history)) {
      WireEvents news = Protobuf.decode(WireEvents.parser(), answer.result());
      if (news.getHasOtherHistory()) {
        leaveHistory();
        return;
      }
      List<Subscriber> behind = distribute(poll, news, answer.id().index());
      if (poll == latest) {
        onAnswered(poll, behind);
      }
    }
  }

  private void onFailure(Poll poll) {
    latest = null;
    route.avoid(poll.host());
    if (client.runtime().nanoTime() >= poll.deadline()) {
      timeouts++;
    }
    if (!probed.isEmpty() && probed.add(poll.host())) {
      poll();
    } else {
      retry();
    }
  }

  /** @param behind the subscribers whose events the replica lacks */
  private void onAnswered(Poll poll, List<Subscriber> behind) {
    failures = 0;
    timeouts = 0;
    probed.add(poll.host());
    if (behind.isEmpty() || nextToProbe().isEmpty()) {
      behind.forEach(subscriber -> subscriber.mailbox.onGap());
      probed.clear();
    }
    poll();
  }

  /** Passes the events to their subscribers, and returns those for which the response is incomplete. */
  private List<Subscriber> distribute(Poll poll, WireEvents news, long throughIndex) {
    Map<Filter, List<Published>> byFilter = sort(news);
    List<Subscriber> behind = new ArrayList<>();
    int position = 0;
    for (Filter filter : poll.filters()) {
      long missingThrough = news.getMissingThroughOrDefault(position++, 0);
      List<Published> events = byFilter.getOrDefault(filter, List.of());
      long bytes = 0;
      for (Published event : events) {
        bytes += EventBuffer.bytesOf(event);
      }
      Callbacks.Shared memory = new Callbacks.Shared(bytes);
      for (Subscriber subscriber : following.ownersOf(filter)) {
        long index = subscriber.index;
        if (!subscriber.mailbox.isOpen() || index < poll.afterIndex()) {
          continue;
        }
        if (index < missingThrough) {
          behind.add(subscriber);
        } else if (index < throughIndex) {
          subscriber.index = throughIndex;
          if (!events.isEmpty()) {
            subscriber.mailbox.add(() -> subscriber.deliver(events, index), memory);
          }
        }
      }
    }
    return behind;
  }

  /** Copies the events, so that a slow subscriber doesn't keep whole responses alive. */
  private Map<Filter, List<Published>> sort(WireEvents news) {
    Map<Filter, List<Published>> byFilter = new HashMap<>();
    for (WireEvents.Event wire : news.getEventsList()) {
      Published event =
          new Published(
              wire.getIndex(),
              Bytes.wrap(wire.getKey().toByteArray()),
              Bytes.wrap(wire.getValue().toByteArray()));
      for (Filter filter : following.matching(event.key())) {
        byFilter.computeIfAbsent(filter, first -> new ArrayList<>()).add(event);
      }
    }
    return byFilter;
  }
}
