package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.Event;
import io.balsa.raft.server.GroupEvents;
import io.balsa.raft.server.Subscription;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A selection of the events that a replicated object publishes to one topic. Subscribers have the guarantees of
 * {@link GroupEvents}. An event that this process can't decode counts as a gap. Immutable; no method blocks.
 *
 * @param <T> the interface of the object
 * @param <E> the type of the events
 */
public final class ObjectEvents<T, E> {
  private final GroupEvents selected;
  private final Proxies<T> proxies;
  private final EventDecoder decoder;
  private final Topic<E> topic;
  private final ValueType values;

  ObjectEvents(GroupEvents selected, Proxies<T> proxies, EventDecoder decoder, Topic<E> topic) {
    this.selected = selected;
    this.proxies = proxies;
    this.decoder = decoder;
    this.topic = topic;
    this.values = proxies.operations().eventsOf(topic);
  }

  /** Returns a selection of this key's events. It replaces any key or prefix that was selected before. */
  public ObjectEvents<T, E> key(String key) {
    return new ObjectEvents<>(selected.key(topic.encodeKey(key)), proxies, decoder, topic);
  }

  /** Returns a selection of the events of all keys with this prefix. It replaces any key or prefix that was selected before. */
  public ObjectEvents<T, E> prefix(String prefix) {
    return new ObjectEvents<>(selected.prefix(topic.encodeKey(prefix)), proxies, decoder, topic);
  }

  /**
   * Runs a linearizable query, and then delivers exactly the events after the state that it has read.
   *
   * @param query selects a method and its arguments, as in {@link ReplicatedObject#async(ReplicatedObject.Call)}
   * @param onState receives the result of the query: at the start, and after each gap
   * @throws IllegalArgumentException if the method isn't a {@link Query}
   */
  public <S> Subscription follow(
      ReplicatedObject.Call<T, S> query, Consumer<S> onState, Consumer<Event<String, E>> onEvent) {
    Proxies.Encoded call = proxies.record(query, true);
    if (!call.operation().isQuery()) {
      throw new IllegalArgumentException(
          call.operation() + " is a command, but a subscriber must read with a @Query");
    }
    return selected.follow(
        call.bytes(),
        state -> onState.accept(decode(call.operation(), state)),
        event -> onEvent.accept(decode(event)));
  }

  /**
   * Delivers the selected events from now on. Unlike {@link #follow}, doesn't query the state first.
   *
   * @param onReset runs at the start, and after each gap. Events before it may be missing; the later ones are complete
   */
  public Subscription subscribe(Consumer<Event<String, E>> onEvent, Runnable onReset) {
    return selected.subscribe(event -> onEvent.accept(decode(event)), onReset);
  }

  @SuppressWarnings("unchecked") // The topic determines both types.
  private Event<String, E> decode(Event<Bytes, Bytes> event) {
    Object value = decoder.decode(values, event.value());
    return Event.of(event.index(), topic.decodeKey(event.key()), (E) value);
  }

  @SuppressWarnings({
    "unchecked",
    "TypeParameterUnusedInFormals"
  }) // The query determines both types.
  private static <S> @Nullable S decode(Operation query, Bytes result) {
    try {
      return (S) query.decodeResult(result);
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }
}
