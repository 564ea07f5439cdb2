package io.balsa.raft.objects;

import io.balsa.raft.spi.CommandContext;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Adapts the context of a state machine to its object. Confined to the apply thread. */
final class TypedContext implements ObjectContext {
  private final Operations<?> operations;
  private @Nullable CommandContext command;

  TypedContext(Operations<?> operations) {
    this.operations = operations;
  }

  void attach(CommandContext context) {
    command = context;
  }

  @Override
  public Instant time() {
    return command().time();
  }

  @Override
  public int version() {
    return command().version();
  }

  @Override
  public long session() {
    return command().session();
  }

  @Override
  public <E> void publish(Topic<E> topic, String key, E event) {
    if (version() >= topic.firstVersion()) {
      command().publish(topic.encodeKey(key), operations.eventsOf(topic).encode(event));
    }
  }

  private CommandContext command() {
    if (command == null) {
      throw new IllegalStateException(
          "the context is only available within a command or onSessionEnded");
    }
    return command;
  }
}
