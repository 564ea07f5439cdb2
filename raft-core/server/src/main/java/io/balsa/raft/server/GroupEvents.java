package io.balsa.raft.server;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.client.GroupClient;
import io.balsa.raft.server.client.Subscriber;
import io.balsa.raft.server.events.Filter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A selection of the events that a group's state machine {@linkplain io.balsa.raft.spi.CommandContext#publish publishes}.
 * Immutable; no method blocks.
 *
 * <p>A subscriber receives each event once, in the order of the log, also if hosts fail or replicas move. If this is impossible,
 * there is a <i>gap</i>: the subscriber is told, and starts again from the present state. A gap occurs if the subscriber is too
 * far behind, if no replica has its next events any more, if the group's history was replaced or an upgrade finalized,
 * or if a callback throws an exception, which is logged.
 *
 * <p>The callbacks of one subscription run one at a time, on threads of the library, and may block. A query of the same server
 * or client, in any read mode, sees at least the state of the events that were delivered before.
 */
public final class GroupEvents {
  private final GroupClient group;
  private final Filter filter;

  GroupEvents(GroupClient group, Filter filter) {
    this.group = group;
    this.filter = filter;
  }

  /** Returns a selection of this key's events. It replaces any key or prefix that was selected before. */
  public GroupEvents key(Bytes key) {
    return new GroupEvents(group, Filter.key(key));
  }

  /** Returns a selection of the events of all keys with this prefix. It replaces any key or prefix that was selected before. */
  public GroupEvents prefix(Bytes prefix) {
    return new GroupEvents(group, Filter.prefix(prefix));
  }

  /**
   * Runs a linearizable query, and then delivers exactly the events after the state that it has read.
   *
   * @param onState receives the result of the query: at the start, and after each gap
   * @throws IllegalStateException if the keys of this client's subscriptions to the group exceed 1 MiB
   */
  public Subscription follow(
      Bytes query, Consumer<Bytes> onState, Consumer<Event<Bytes, Bytes>> onEvent) {
    return start(Optional.of(query), onState, onEvent);
  }

  /**
   * Delivers the selected events from now on. Unlike {@link #follow}, doesn't query the state first.
   *
   * @param onReset runs at the start, and after each gap. Events before it may be missing; the later ones are complete
   */
  public Subscription subscribe(Consumer<Event<Bytes, Bytes>> onEvent, Runnable onReset) {
    return start(Optional.empty(), nothing -> onReset.run(), onEvent);
  }

  private Subscription start(
      Optional<Bytes> query, Consumer<Bytes> onState, Consumer<Event<Bytes, Bytes>> onEvent) {
    Subscriber subscriber =
        group.subscribe(
            filter,
            query,
            onState,
            event -> onEvent.accept(Event.of(event.index(), event.key(), event.value())));
    return new Subscription() {
      @Override
      public CompletableFuture<Void> started() {
        return subscriber.started();
      }

      @Override
      public Optional<Throwable> failure() {
        return subscriber.failure();
      }

      @Override
      public void close() {
        subscriber.close();
      }
    };
  }
}
