package io.balsa.raft.server.events;

import io.balsa.raft.Outcome;
import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.wire.ClientWire.WireEventPoll;
import io.balsa.raft.server.wire.ClientWire.WireEvents;
import io.balsa.raft.server.wire.ClientWire.WireHistory;
import io.balsa.raft.server.wire.ClientWire.WireSubscribe;
import io.balsa.raft.server.wire.ClientWire.WireSubscribed;
import io.balsa.raft.session.EventSink.Published;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/**
 * Serves the events of one replica. A client asks with one poll for all its subscriptions, and the feed holds the poll until
 * an event matches. The poll continues while follow-ups wait, which are requests for its further responses.
 * Between two polls, it keeps nothing for a client. Thread-safe; the polls are confined to a lane.
 */
public final class EventFeed {
  /** After this time, a poll is answered without events, so that its client can tell a quiet host from a lost one. */
  public static final Duration PATIENCE = Duration.ofSeconds(3);

  public static final int POLL_BYTES_MAX = 1 << 20;

  private static final int FILTER_OVERHEAD_BYTES = 300;
  private static final int RESPONSE_BYTES_TARGET = 1 << 20;

  private static final Outcome<Bytes> ENDED =
      new Outcome.Committed<>(
          EntryId.ZERO, Protobuf.encode(WireEvents.newBuilder().setHasEnded(true)));

  private final RaftNode<?> node;
  private final EventBuffer buffer;
  private final LongSupplier disputedAt;
  private final RaftRuntime.Lane lane;
  private final long group;

  private final Map<Long, Poll> byStream = new LinkedHashMap<>();
  private final FilterIndex<Poll> byFilter = new FilterIndex<>();

  /** Whether the apply thread must schedule a dispatch to the waiting polls when it adds events. Stays false without subscribers. */
  private final AtomicBoolean needsWakeUp = new AtomicBoolean();

  /** The index through which all events have been matched against the waiting polls. */
  private long checkedIndex;

  private static final class Poll {
    final WireEventPoll wire;
    final List<Filter> filters;
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** The responses that the client waits for, in order. Not empty until the poll ends. */
    final Queue<CompletableFuture<Outcome<Bytes>>> responses = new ArrayDeque<>(1);

    int followUps;

    /** The size of the events in all responses to this poll, which a slow client may not have read yet. */
    long sentBytes;

    /** The client needs only the events after this index. */
    long afterIndex;

    Poll(WireEventPoll wire) {
      this.wire = wire;
      this.filters = wire.getFiltersList().stream().map(Filter::of).toList();
      this.afterIndex = wire.getAfter();
    }
  }

  private EventFeed(
      RaftNode<?> node, EventBuffer buffer, LongSupplier disputedAt, RaftRuntime.Lane lane) {
    this.node = node;
    this.buffer = buffer;
    this.disputedAt = disputedAt;
    this.lane = lane;
    this.group = node.status().group().value();
  }

  /** Serves the events until the node stops. */
  public static EventFeed start(
      RaftNode<?> node, EventBuffer buffer, LongSupplier disputedAt, RaftRuntime.Lane lane) {
    EventFeed feed = new EventFeed(node, buffer, disputedAt, lane);
    buffer.setListener(feed::onEvents);
    node.addListener(status -> {
      if (status.leader().isEmpty()) {
        lane.execute(feed::answerAll);
      }
    });
    var _ = node.stopped().whenComplete((done, failure) -> lane.execute(feed::close));
    return feed;
  }

  /**
   * Answers a {@link WireSubscribe} with the result of its query, and the log index after which the subscriber's events begin.
   * The query runs on the apply thread, so no entry comes between its state and its index.
   *
   * @param query answers the query from the state machine
   */
  public CompletableFuture<Outcome<Bytes>> subscribe(Bytes request, UnaryOperator<Bytes> query) {
    WireSubscribe wire = Protobuf.decode(WireSubscribe.parser(), request);
    return node.query(
        ReadMode.LINEARIZABLE,
        () -> {
          Bytes state =
              wire.hasQuery() ? query.apply(Protobuf.unwrap(wire.getQuery())) : Bytes.EMPTY;
          EntryId last = buffer.applied();
          return Response.ofQuery(
              last,
              Protobuf.encode(
                  WireSubscribed.newBuilder()
                      .setHistory(historyOf(last))
                      .setState(Protobuf.wrap(state))));
        });
  }

  /** Answers a client's long poll ({@link WireEventPoll}) with the events that match its filters. */
  public CompletableFuture<Outcome<Bytes>> poll(Bytes request) {
    if (request.size() > POLL_BYTES_MAX) {
      return CompletableFuture.completedFuture(Response.rejected(RejectReason.TOO_LARGE));
    }
    WireEventPoll wire = Protobuf.decode(WireEventPoll.parser(), request);
    if (wire.getFollowUp() != 0) {
      return followUp(wire);
    }
    long bytes = request.size() + (wire.getFiltersCount() + 1L) * FILTER_OVERHEAD_BYTES;
    if (!buffer.memory().tryReservePoll(bytes)) {
      return CompletableFuture.completedFuture(Response.rejected(RejectReason.OVERLOADED));
    }
    // Waits for a read barrier if the client's position doesn't fit this replica's log, or the poll
    // is a probe. Only a replica that has caught up can tell a different history from its own lag.
    CompletableFuture<?> caughtUp =
        wire.getIsProbe() || !continues(wire, buffer.applied())
            ? node.readBarrier()
            : CompletableFuture.completedFuture(null);
    Poll poll = new Poll(wire);
    var _ = poll.ended.thenRun(() -> buffer.memory().releasePoll(bytes));
    return caughtUp
        .thenCompose(any -> submit(poll))
        .whenComplete((outcome, failure) -> {
          if (!(outcome instanceof Outcome.Committed)) {
            poll.ended.complete(null);
          }
        });
  }

  private CompletableFuture<Outcome<Bytes>> submit(Poll poll) {
    CompletableFuture<Outcome<Bytes>> response = new CompletableFuture<>();
    poll.responses.add(response);
    if (!lane.tryExecute(() -> admit(poll))) {
      response.complete(Response.rejected(RejectReason.NOT_A_MEMBER));
    }
    return response;
  }

  private CompletableFuture<Outcome<Bytes>> followUp(WireEventPoll wire) {
    if (!buffer.memory().followUps.tryAcquire()) {
      return CompletableFuture.completedFuture(ENDED);
    }
    CompletableFuture<Outcome<Bytes>> response = new CompletableFuture<>();
    if (!lane.tryExecute(() -> admitFollowUp(wire, response))) {
      response.complete(ENDED);
    }
    return response.whenComplete((outcome, failure) -> buffer.memory().followUps.release());
  }

  private void admitFollowUp(WireEventPoll wire, CompletableFuture<Outcome<Bytes>> response) {
    Poll poll = byStream.get(wire.getStream());
    if (poll != null
        && poll.wire.getNumber() == wire.getNumber()
        && poll.followUps + 1 == wire.getFollowUp()) {
      poll.followUps++;
      poll.responses.add(response);
    } else {
      response.complete(ENDED);
    }
  }

  private WireHistory historyOf(EntryId entry) {
    return WireHistory.newBuilder()
        .setGroup(group)
        .setDisputedAt(disputedAt.getAsLong())
        .setVersion(buffer.version())
        .setBranch(entry.term() / EntryId.TERMS_PER_BRANCH)
        .build();
  }

  private boolean continues(WireEventPoll poll, EntryId applied) {
    return poll.getHistory().equals(historyOf(applied)) && poll.getAfter() <= applied.index();
  }

  private void admit(Poll poll) {
    Optional.ofNullable(byStream.get(poll.wire.getStream())).ifPresent(this::answer);
    needsWakeUp.set(true); // before the buffer is read, so that no event goes unnoticed
    if (byStream.isEmpty()) {
      checkedIndex = buffer.applied().index();
    }
    byStream.put(poll.wire.getStream(), poll);
    poll.filters.forEach(filter -> byFilter.add(filter, poll));
    serve(poll, !poll.wire.getIsProbe());
    if (!poll.ended.isDone()) {
      hold(poll);
    }
  }

  private void hold(Poll poll) {
    if (node.status().leader().isEmpty() || node.stopped().isDone()) {
      end(poll, Response.rejected(RejectReason.NO_LEADER));
      return;
    }

    RaftRuntime.Timer timer = lane.schedule(PATIENCE, () -> answer(poll));
    var _ = poll.ended.thenRun(timer::cancel);
  }

  private void onEvents() {
    if (needsWakeUp.compareAndSet(true, false)) {
      lane.execute(this::dispatch);
    }
  }

  /** Answers the waiting polls whose filters match the new events, without visiting the other polls. */
  private void dispatch() {
    if (byStream.isEmpty()) {
      return;
    }
    needsWakeUp.set(true);
    long throughIndex = buffer.applied().index();
    Set<Filter> matched = new LinkedHashSet<>();
    for (EventBuffer.Stored entry : buffer.between(checkedIndex, throughIndex)) {
      entry.events().forEach(event -> matched.addAll(byFilter.matching(event.key())));
    }
    Set<Poll> concerned = new LinkedHashSet<>();
    matched.forEach(filter -> concerned.addAll(byFilter.ownersOf(filter)));
    if (buffer.evictedThrough() > checkedIndex) {
      concerned.addAll(byStream.values());
    }
    concerned.forEach(poll -> serveHeld(poll, true));
    checkedIndex = throughIndex;
  }

  private void close() {
    answerAll();
    buffer.close();
  }

  /** Answers all waiting polls with the position that they have reached, so that their clients can continue at another replica. */
  private void answerAll() {
    List.copyOf(byStream.values()).forEach(this::answer);
  }

  private void answer(Poll held) {
    serveHeld(held, false);
  }

  private void serveHeld(Poll poll, boolean mayHold) {
    poll.afterIndex = Math.max(poll.afterIndex, checkedIndex);
    serve(poll, mayHold);
  }

  /**
   * Answers the poll. With {@code mayHold}, the poll keeps waiting if there is nothing to report, and stays open after the answer
   * if the client has requested a further response.
   */
  private void serve(Poll poll, boolean mayHold) {
    EntryId applied = buffer.applied();
    WireEvents.Builder news = WireEvents.newBuilder();
    long throughIndex = applied.index();
    if (continues(poll.wire, applied)) {
      throughIndex = addEvents(poll, throughIndex, news);
      addMissing(poll, news);
      if (mayHold && news.getEventsCount() == 0 && news.getMissingThroughCount() == 0) {
        poll.afterIndex = throughIndex;
        return;
      }
    } else {
      news.setHasOtherHistory(true);
    }
    Outcome<Bytes> outcome =
        new Outcome.Committed<>(new EntryId(applied.term(), throughIndex), Protobuf.encode(news));
    if (mayHold
        && poll.responses.size() > 1
        && !news.getHasOtherHistory()
        && poll.sentBytes < RESPONSE_BYTES_TARGET) {
      poll.afterIndex = throughIndex;
      poll.responses.remove().complete(outcome);
    } else {
      end(poll, outcome);
    }
  }

  /** Adds the poll's matching events to the response, and returns the index of the last entry that the response covers. */
  private long addEvents(Poll poll, long throughIndex, WireEvents.Builder news) {

    for (EventBuffer.Stored entry : buffer.between(poll.afterIndex, throughIndex)) {
      for (Published event : entry.events()) {
        if (event.index() > poll.afterIndex && concerns(event, poll)) {
          news.addEvents(
              WireEvents.Event.newBuilder()
                  .setIndex(event.index())
                  .setKey(Protobuf.wrap(event.key()))
                  .setValue(Protobuf.wrap(event.value())));
          poll.sentBytes += EventBuffer.bytesOf(event);
        }
      }
      if (poll.sentBytes >= RESPONSE_BYTES_TARGET) {
        return entry.index();
      }
    }
    return throughIndex;
  }

  private boolean concerns(Published event, Poll poll) {
    for (Filter filter : byFilter.matching(event.key())) {
      if (byFilter.ownersOf(filter).contains(poll)) {
        return true;
      }
    }
    return false;
  }

  private void addMissing(Poll poll, WireEvents.Builder news) {
    if (buffer.evictedThrough() > poll.afterIndex) {
      List<Long> indexes = poll.filters.stream().map(buffer::evictedThrough).toList();
      if (indexes.stream().anyMatch(index -> index > poll.afterIndex)) {
        news.addAllMissingThrough(
            indexes.stream().map(index -> index > poll.afterIndex ? index : 0).toList());
      }
    }
  }

  private void end(Poll poll, Outcome<Bytes> outcome) {
    poll.ended.complete(null);
    poll.responses.remove().complete(outcome);
    poll.responses.forEach(followUp -> followUp.complete(ENDED));
    byStream.remove(poll.wire.getStream());
    poll.filters.forEach(filter -> byFilter.remove(filter, poll));
  }
}
