package io.balsa.raft.testkit.fleet;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.Event;
import io.balsa.raft.server.GroupEvents;
import io.balsa.raft.server.Subscription;
import io.balsa.raft.testkit.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows the events of a group through a client. It derives the expected events from the chains of commands that the
 * {@link Histories} have seen, and uses none of the library's positions.
 */
final class Watcher {
  private static final long PATIENCE = 60 * World.SECOND;

  private final Fleet fleet;
  private final Client client;
  private final String group;

  /** Selects the keys of the subscribed events: a prefix if it ends with a slash, otherwise a single key. */
  private final String filter;

  private final List<Seen> received = new ArrayList<>();
  private @Nullable Subscription subscription;

  /** The last complete state that the subscriber has received. */
  private Chain base = Chain.EMPTY;

  /** The history to which {@link #base} belongs; null until the first state arrives. */
  private @Nullable Era era;

  private long version;
  private boolean isInCallback;
  private boolean isClosed;

  private record Seen(String key, long hash) {}

  Watcher(Fleet fleet, Client client, String group) {
    this.fleet = fleet;
    this.client = client;
    this.group = group;
    this.filter = fleet.pick(List.of("/", "/", "/each", "/some/", "/some/0", "/some/1", "/none"));
  }

  /** Returns the keys of a command's events. Their value is the hash after the command. */
  static List<String> keysOf(Command command) {
    return List.of("/each", "/some/" + command.number() % 4);
  }

  void start() {
    GroupEvents all = client.raft.group(group).events();
    GroupEvents selected =
        filter.endsWith("/") ? all.prefix(Bytes.utf8(filter)) : all.key(Bytes.utf8(filter));
    subscription =
        selected.follow(
            Bytes.EMPTY,
            state -> callback(() -> onState(state)),
            event -> callback(() -> onEvent(event)));
  }

  void close() {
    isClosed = true;
    Objects.requireNonNull(subscription).close();
  }

  private void callback(Runnable body) {
    check(
        !isClosed && !isInCallback,
        "EventsInOrder",
        () -> "is called after its end, or concurrently");
    body.run();
    if (fleet.oneIn(20)) {
      isInCallback = true;
      fleet.world.sleep(fleet.random.nextLong(2 * World.SECOND));
      isInCallback = false;
    }
  }

  private void onState(Bytes state) {
    if (era != null) {
      fleet.world.reached("EVENT_GAP");
      check(
          fleet.keepsFewEvents
              || state.getLong(16) != version
              || fleet.histories.mayLackEvents(client.site, group),
          "NoNeedlessGap",
          () -> "must read again, although each replica has all its events");
    }
    base = fleet.chain(state.getLong(0));
    era = eraOf(state);
    version = state.getLong(16);
    received.clear();
  }

  private Era eraOf(Bytes state) {
    return fleet.histories.eras().get((int) state.getLong(8));
  }

  private void onEvent(Event<Bytes, Bytes> event) {
    fleet.world.reached("EVENT_DELIVERED");
    Chain chain = fleet.chain(event.value().getLong(0));
    received.add(new Seen(event.key().toUtf8(), chain.hash));
    List<Seen> expected = eventsThrough(chain);
    check(
        era != null
            && chain.startsWith(base)
            && Collections.indexOfSubList(expected, received) == 0,
        "EventsInOrder",
        () -> "has received %s after %s, but %s has %s".formatted(received, base, chain, expected));
    if (fleet.oneIn(4)) {
      readAfter(chain, era);
    }
  }

  private void readAfter(Chain event, @Nullable Era itsEra) {
    var _ =
        client
            .raft
            .group(group)
            .query(ReadMode.LOCAL, Bytes.EMPTY)
            .thenAccept(state -> {
              Chain read = fleet.chain(state.getLong(0));
              check(
                  eraOf(state) != itsEra || read.startsWith(event),
                  "AcknowledgedStays",
                  () -> "reads " + read + " after an event of " + event);
            });
  }

  private List<Seen> eventsThrough(Chain last) {
    List<Seen> events = new ArrayList<>();
    for (Chain step : last.stepsAfter(base)) {
      keysOf(step.last).stream()
          .filter(key -> filter.endsWith("/") ? key.startsWith(filter) : key.equals(filter))
          .forEach(key -> events.add(new Seen(key, step.hash)));
    }
    return events;
  }

  /** Checks that the subscriber of a ready group arrives at the group's latest state. Blocks. */
  void awaitAll(List<String> live) {
    if (live.contains(group)) {
      Era serving =
          eraOf(
              fleet.world.join(
                  client
                      .raft
                      .group(group)
                      .query(ReadMode.LINEARIZABLE, Bytes.EMPTY, Duration.ofNanos(PATIENCE))));
      fleet.await(
          () -> era == serving && received.equals(eventsThrough(serving.history)),
          PATIENCE,
          "EventsArrive",
          () ->
              "%s has %s after %s in %s, but %s has %s"
                  .formatted(this, received, base, era, serving, serving.history));
    }
  }

  private void check(boolean condition, String property, Supplier<String> finding) {
    fleet.check(condition, property, () -> this + " " + finding.get());
  }

  @Override
  public String toString() {
    return "%s's subscriber of %s in %s".formatted(client.process, filter, group);
  }
}
