package io.balsa.kv.request;

import io.balsa.kv.proto.command.KvCommand;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Reserved slots for the commands with which an operator stops a flood: setting a limit, and the login before it. During an
 * overload, a command with a slot is retried, while other commands are refused at once. Thread-safe.
 */
final class ReservedProposals {
  private static final int EACH_KIND_MAX = 8;

  private final AtomicInteger limits = new AtomicInteger();
  private final AtomicInteger logins = new AtomicInteger();

  /** Takes a reserved slot for a command. Returns the action that frees the slot; null if the command gets none. */
  @Nullable Runnable tryReserve(KvCommand.BodyCase kind) {
    return switch (kind) {
      case SET_LIMIT -> tryTake(limits);
      case TOKEN_ISSUE -> tryTake(logins);
      default -> null;
    };
  }

  private static @Nullable Runnable tryTake(AtomicInteger taken) {
    return taken.getAndUpdate(count -> Math.min(count + 1, EACH_KIND_MAX)) < EACH_KIND_MAX
        ? taken::decrementAndGet
        : null;
  }
}
