package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.spi.CommandContext;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Adapts the context of a state machine to its object. Confined to the apply thread. */
final class TypedContext implements ObjectContext {
  private final Operations<?> operations;
  private final int ownVersion;
  private @Nullable CommandContext command;
  private long eventDigest;

  TypedContext(Operations<?> operations, int ownVersion) {
    this.ownVersion = ownVersion;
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
  public Optional<String> caller() {
    return command().caller();
  }

  @Override
  public <E> void publish(Topic<E> topic, String key, E event) {
    if (version() >= topic.firstVersion()) {
      ValueType type = operations.eventsOf(topic);
      Bytes encoded = type.encode(event, new Release(ownVersion, version()));
      eventDigest = type.digest(event, version());
      command().publish(topic.encodeKey(key), encoded);
    }
  }

  /** Returns the digest of the event that is being published. */
  long eventDigest() {
    return eventDigest;
  }

  private CommandContext command() {
    if (command == null) {
      throw new IllegalStateException(
          "the context is only available within a command or onSessionEnded");
    }
    return command;
  }
}
