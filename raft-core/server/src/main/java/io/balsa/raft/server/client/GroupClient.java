package io.balsa.raft.server.client;

import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.events.Filter;
import io.balsa.raft.session.EventSink.Published;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends the commands and queries of one group, and keeps their session. {@code RaftGroup} documents their behavior. Thread-safe. */
public final class GroupClient {
  private final Commands commands;
  private final Queries queries;
  private final EventStream events;

  GroupClient(ClusterClient client, String name, Route route, ReadRoute reads) {
    this.commands = new Commands(client, name, route);
    this.queries = new Queries(name, client.calls, client.completions, reads);
    // The event stream's queries complete directly, so that they don't wait behind the
    // application's continuations.
    this.events =
        new EventStream(client, name, new Queries(name, client.calls, Runnable::run, reads), reads);
  }

  public Commands commands() {
    return commands;
  }

  public CompletableFuture<Bytes> query(ReadMode mode, Bytes query, Duration timeout) {
    return queries.query(mode, query, timeout);
  }

  /**
   * Subscribes to the group's events that match the filter, beginning after the state that the query reads.
   *
   * @param onState receives the result of the query, or no bytes if there is no query
   */
  public Subscriber subscribe(
      Filter filter, Optional<Bytes> query, Consumer<Bytes> onState, Consumer<Published> onEvent) {
    return events.subscribe(filter, query, onState, onEvent);
  }

  void closeSubscribers() {
    events.close();
  }
}
