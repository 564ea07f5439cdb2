package io.balsa.raft.server.client;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.events.EventBuffer;
import io.balsa.raft.server.events.EventFeed;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.server.events.FilterIndex;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.wire.ClientWire.Kind;
import io.balsa.raft.server.wire.ClientWire.WireEventPoll;
import io.balsa.raft.server.wire.ClientWire.WireEvents;
import io.balsa.raft.server.wire.ClientWire.WireHistory;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the events of one group for all subscribers of a client, with one long poll. Each subscriber has its own position in the
 * log, so any replica can answer, and a repeated or late response does no harm. Thread-safe.
 */
final class EventStream {
  /*
   * The thread that receives a response also distributes it, and sends the next poll. That takes less time than waking another
   * thread. All other work runs on the lane.
   *
   * While events keep coming, a poll travels with follow-ups: small requests for its further responses. The host can then send
   * each event at once, and the client sends nothing in between. The responses are processed in order, up to the first lost one.
   */
  private static final Logger log = LoggerFactory.getLogger(EventStream.class);

  /** The initial timeout of a long poll. It doubles after repeated timeouts, so that a large response can pass a slow link. */
  private static final Duration POLL_TIMEOUT = EventFeed.PATIENCE.plusSeconds(2);

  private static final int TIMEOUTS_PER_DOUBLING = 3;
  private static final int TIMEOUT_DOUBLINGS_MAX = 4;
  private static final int QUICK_RETRIES_MAX = 50;
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** The delay before the long poll is restarted for a new subscriber, so that subscribers that join together share one restart. */
  private static final Duration JOIN_PAUSE = Duration.ofMillis(5);

  private static final int RESPONSES_PER_POLL_MAX = 16;

  private static final int FILTER_OVERHEAD_BYTES = 16;
  private static final int FILTER_BYTES_MAX = EventFeed.POLL_BYTES_MAX - 64;

  final String group;
  final Callbacks callbacks;

  private final ClusterClient client;
  private final StateReads reads;
  private final ReadRoute route;
  private final RaftRuntime.Lane lane;
  private final long id;

  // The following fields are guarded by the monitor of this object.
  private final Set<Subscriber> subscribers = new LinkedHashSet<>();
  private long filterBytes;

  /** The subscribers that have read their initial state, and now receive the events of {@link #history}, by their filters. */
  private final FilterIndex<Subscriber> following = new FilterIndex<>();

  private WireHistory history = WireHistory.getDefaultInstance();

  /**
   * The subscribers whose next events the polled replica no longer has, each with the request that asks the other hosts for these
   * events.
   */
  private final Map<Subscriber, Poll> probing = new HashMap<>();

  /** The latest long poll. Its last response starts the next poll. */
  private @Nullable Poll latest;

  private boolean isScheduled;
  private int failures;
  private int timeouts;
  private long polls;

  /** The number of consecutive responses that contained events. The next poll requests this many responses in advance. */
  private int streak;

  private static final class Poll {
    final WireHistory history;
    final Set<Filter> filters = new LinkedHashSet<>();
    final Queue<CompletableFuture<Outcome<Bytes>>> responses = new ArrayDeque<>();

    /** The log index after which the events of this poll's next response begin. */
    long afterIndex;

    Poll(WireHistory history, List<Subscriber> subscribers) {
      this.history = history;
      subscribers.forEach(subscriber -> filters.add(subscriber.filter));
      afterIndex =
          subscribers.stream().mapToLong(subscriber -> subscriber.index).min().orElseThrow();
    }

    Bytes encode(long stream, long number, boolean isProbe) {
      WireEventPoll.Builder wire =
          WireEventPoll.newBuilder()
              .setStream(stream)
              .setNumber(number)
              .setHistory(history)
              .setAfter(afterIndex)
              .setIsProbe(isProbe);
      filters.forEach(filter -> wire.addFilters(filter.toWire()));
      return Protobuf.encode(wire);
    }

    boolean covers(Subscriber subscriber) {
      return afterIndex <= subscriber.index && filters.contains(subscriber.filter);
    }
  }

  EventStream(ClusterClient client, String group, Queries queries, ReadRoute route) {
    this.client = client;
    this.group = group;
    this.reads = new StateReads(client, group, queries, this::onRead);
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
      lane.execute(() -> forget(subscriber));
    }
  }

  /** Closes all subscribers. Call it after the lane was shut down, so that subscribers that are added later are closed too. */
  void close() {
    subscribers().forEach(Subscriber::close);
  }

  private synchronized List<Subscriber> subscribers() {
    return List.copyOf(subscribers);
  }

  /**
   * Starts or restarts a subscriber whose events are suspended: reads the group's state, and the log index after which its events
   * begin.
   */
  void read(Subscriber subscriber) {
    if (!lane.tryExecute(() -> sendRead(subscriber))) {
      subscriber.close();
    }
  }

  void readAfter(Duration pause, Subscriber subscriber) {
    lane.schedule(pause, () -> sendRead(subscriber));
  }

  private void sendRead(Subscriber subscriber) {
    forget(subscriber);
    reads.add(subscriber);
  }

  private synchronized void forget(Subscriber subscriber) {
    following.remove(subscriber.filter, subscriber);
    probing.remove(subscriber);
    reads.remove(subscriber);
  }

  private synchronized void onRead(Subscriber subscriber, StateReads.State state) {
    if (subscriber.mailbox.isClosed()) {
      return;
    }
    if (!state.history().equals(history)) {
      leaveHistory();
      history = state.history();
    }
    subscriber.index = state.index();
    following.add(subscriber.filter, subscriber);
    subscriber.mailbox.open(() -> subscriber.deliver(state.result()));
    join(subscriber);
  }

  private void join(Subscriber subscriber) {
    if (latest == null || !latest.covers(subscriber)) {
      pollAfter(latest == null ? Duration.ZERO : JOIN_PAUSE);
    }
  }

  private void leaveHistory() {
    subscribers().forEach(subscriber -> subscriber.mailbox.onGap());
    latest = null;
  }

  private void pollAfter(Duration pause) {
    if (!isScheduled) {
      isScheduled = true;
      lane.schedule(pause, this::pollAsScheduled);
    }
  }

  private synchronized void pollAsScheduled() {
    isScheduled = false;
    streak = 0;
    poll();
  }

  private void poll() {

    latest = null;
    List<Subscriber> current =
        following.filters().stream()
            .flatMap(filter -> following.ownersOf(filter).stream())
            .filter(subscriber -> subscriber.mailbox.isOpen() && !probing.containsKey(subscriber))
            .toList();
    if (!current.isEmpty()) {
      route
          .choose()
          .ifPresentOrElse(
              host -> send(host, new Poll(history, current)),
              () -> retry("no replica with a leader can be reached"));
    }
  }

  private void retry(String problem) {
    if (failures == QUICK_RETRIES_MAX) {
      log.warn("the subscribers of {} receive no events; retrying: {}", group, problem);
    }
    pollAfter(failures < QUICK_RETRIES_MAX ? Calls.BACKOFF.pause(failures) : RETRY_PAUSE);
    failures++;
  }

  private void send(String host, Poll poll) {
    Duration timeout =
        POLL_TIMEOUT.multipliedBy(
            1L << Math.min(timeouts / TIMEOUTS_PER_DOUBLING, TIMEOUT_DOUBLINGS_MAX));
    long deadline = client.runtime().nanoTime() + timeout.toNanos();
    latest = poll;
    poll.responses.add(route.sendTo(host, Kind.EVENTS, poll.encode(id, ++polls, false), timeout));
    for (int i = 1; i < streak; i++) {
      var followUp = WireEventPoll.newBuilder().setStream(id).setNumber(polls).setFollowUp(i);
      poll.responses.add(route.sendTo(host, Kind.EVENTS, Protobuf.encode(followUp), timeout));
    }
    awaitNext(host, poll, deadline);
  }

  private void awaitNext(String host, Poll poll, long deadline) {
    var _ =
        poll.responses
            .remove()
            .thenAccept(outcome -> onOutcome(host, poll, deadline, outcome))
            .exceptionally(failure -> {
              log.error("can't process the events of {} from {}", group, host, failure);
              return null;
            });
  }

  private synchronized void onOutcome(
      String host, Poll poll, long deadline, Outcome<Bytes> outcome) {
    if (outcome instanceof Outcome.Committed<Bytes> answer) {
      onAnswer(host, poll, deadline, answer);
    } else if (poll == latest) {
      latest = null;
      route.avoid(host);
      timeouts += client.runtime().nanoTime() >= deadline ? 1 : 0;
      retry(host + (outcome instanceof Outcome.Unknown ? " doesn't answer" : ": " + outcome));
    }
  }

  private void onAnswer(String host, Poll poll, long deadline, Outcome.Committed<Bytes> answer) {
    if (!poll.history.equals(history)) {
      return;
    }
    WireEvents news = Protobuf.decode(WireEvents.parser(), answer.result());
    if (news.getHasOtherHistory()) {
      leaveHistory();
      return;
    }
    if (!news.getHasEnded()) {
      advance(host, poll, news, answer.id().index());
    }
    if (poll == latest) {
      failures = 0;
      timeouts = 0;
      streak = news.getEventsCount() == 0 ? 0 : Math.min(streak + 1, RESPONSES_PER_POLL_MAX);
    }
    if (news.getEventsCount() > 0 && !poll.responses.isEmpty()) {
      awaitNext(host, poll, deadline);
    } else if (poll == latest) {
      poll();
    }
  }

  private void advance(String host, Poll poll, WireEvents news, long throughIndex) {
    List<Subscriber> behind =
        distribute(poll, news, throughIndex).stream()
            .filter(subscriber -> !probing.containsKey(subscriber))
            .toList();
    poll.afterIndex = throughIndex;

    if (!behind.isEmpty()) {
      probe(host, behind);
    }
  }

  /**
   * Asks all other hosts for the events that the host {@code lacking} no longer has. Meanwhile, the poll continues for the other
   * subscribers.
   */
  private void probe(String lacking, List<Subscriber> behind) {
    Poll probe = new Poll(history, behind);
    behind.forEach(subscriber -> probing.put(subscriber, probe));
    // A host keeps one poll for each stream id, so the same id would end the regular poll.
    long otherStreamId = ~id;
    Bytes request = probe.encode(otherStreamId, 0, true);
    var answers =
        client.hosts().known().stream()
            .filter(host -> !host.equals(lacking))
            .map(host -> route.sendTo(host, Kind.EVENTS, request, POLL_TIMEOUT))
            .map(sent ->
                sent.thenAcceptAsync(outcome -> onProbed(lacking, probe, behind, outcome), lane))
            .toArray(CompletableFuture<?>[]::new);
    var _ =
        CompletableFuture.allOf(answers)
            .whenCompleteAsync((done, failure) -> endProbe(probe, behind), lane);
  }

  private synchronized void endProbe(Poll probe, List<Subscriber> behind) {
    for (Subscriber subscriber : behind) {
      if (probing.remove(subscriber, probe)) {
        subscriber.mailbox.onGap();
      }
    }
  }

  private synchronized void onProbed(
      String lacking, Poll probe, List<Subscriber> behind, Outcome<Bytes> outcome) {
    if (!(outcome instanceof Outcome.Committed<Bytes> answer) || !probe.history.equals(history)) {
      return;
    }
    WireEvents news = Protobuf.decode(WireEvents.parser(), answer.result());
    if (news.getHasOtherHistory()) {
      return;
    }
    Set<Subscriber> stillBehind = distribute(probe, news, answer.id().index());
    for (Subscriber subscriber : behind) {
      if (!stillBehind.contains(subscriber) && probing.remove(subscriber, probe)) {
        route.avoid(lacking);
        join(subscriber);
      }
    }
  }

  /** Passes the events to their subscribers. Returns the subscribers that need earlier events, which the replica no longer has. */
  private Set<Subscriber> distribute(Poll poll, WireEvents news, long throughIndex) {
    Map<Filter, List<Published>> byFilter = sort(news);
    Set<Subscriber> behind = new LinkedHashSet<>();
    List<Callbacks.Task> tasks = new ArrayList<>();
    int position = 0;
    for (Filter filter : poll.filters) {
      long missingThrough =
          news.getMissingThroughCount() == 0 ? 0 : news.getMissingThrough(position++);
      List<Published> events = byFilter.getOrDefault(filter, List.of());
      long bytes = 0;
      for (Published event : events) {
        bytes += EventBuffer.bytesOf(event);
      }
      Callbacks.Shared memory = new Callbacks.Shared(bytes);
      for (Subscriber subscriber : following.ownersOf(filter)) {
        long index = subscriber.index;
        if (!subscriber.mailbox.isOpen() || index < poll.afterIndex) {
          continue;
        }
        if (index < missingThrough) {
          behind.add(subscriber);
        } else if (index < throughIndex) {
          subscriber.index = throughIndex;
          if (!events.isEmpty()) {
            tasks.add(
                new Callbacks.Task(
                    subscriber.mailbox, () -> subscriber.deliver(events, index), memory));
          }
        }
      }
    }
    callbacks.addAll(tasks);
    return behind;
  }

  /**
   * Groups the events of a response by the filters that match them. Copies them, so that a slow subscriber doesn't keep whole
   * responses in memory.
   */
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
