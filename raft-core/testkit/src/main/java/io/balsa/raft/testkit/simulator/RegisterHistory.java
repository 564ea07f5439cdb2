package io.balsa.raft.testkit.simulator;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Internal;
import io.balsa.raft.testkit.checker.Event;
import io.balsa.raft.testkit.checker.Model;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records the operations of a {@link RegisterMap}'s clients as a history for the linearizability checker. Unlike the
 * simulator's own checks, this checker doesn't rely on the log. In the history, each register is a key, and each
 * operation belongs to a process of its own. The previous value that a write returns isn't part of the history.
 */
@Internal
public final class RegisterHistory implements ClientListener {
  /** The linearizability checker's model of a {@link RegisterMap}. */
  public static final Model MODEL =
      Model.of(Model.Kind.REGISTER).withInitial(0L).withKeysCheckedSeparately();

  private static final String WRITE = "write";
  private static final String READ = "read";

  private final List<Event> events = new ArrayList<>();

  /** The operations that haven't completed, by number. */
  private final Map<Long, Event> open = new HashMap<>();

  /** Returns the events so far, in real-time order. */
  public List<Event> events() {
    return List.copyOf(events);
  }

  @Override
  public void proposed(long number, Bytes command) {
    invoke(
        Event.invoke(
            number, WRITE, pair(RegisterMap.register(command), RegisterMap.value(command))));
  }

  @Override
  public void committed(long number, Object result) {
    events.add(Event.ok(number, WRITE, complete(number).value()));
  }

  @Override
  public void rejected(long number) {
    events.add(Event.fail(number, WRITE, complete(number).value()));
  }

  @Override
  public void readStarted(long number) {
    invoke(Event.invoke(number, READ, pair(RegisterMap.registerOfRead(number), null)));
  }

  @Override
  public void readCompleted(long number, Object value) {
    complete(number);
    events.add(Event.ok(number, READ, pair(RegisterMap.registerOfRead(number), value)));
  }

  @Override
  public void unanswered(long number) {
    Event invocation = complete(number);
    events.add(Event.info(number, invocation.f(), invocation.value()));
  }

  private void invoke(Event event) {
    open.put(event.process(), event);
    events.add(event);
  }

  private Event complete(long number) {
    return Objects.requireNonNull(
        open.remove(number), "the operation has completed already or was never invoked");
  }

  private static List<Object> pair(long register, @Nullable Object value) {
    List<Object> pair = new ArrayList<>();
    pair.add(register);
    pair.add(value);
    return pair;
  }
}
