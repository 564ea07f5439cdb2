package io.balsa.kv.auth;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.request.UnappliedCommands;
import io.balsa.kv.state.auth.AuthState;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Limits the users, roles and permissions, which every member keeps on its heap. Thread-safe. */
final class UserLimit {
  private static final int BCRYPT_HASH_LENGTH = 60;

  private final Supplier<AuthState> state;
  private final LongSupplier bytesMax;
  private final UnappliedCommands unapplied;

  UserLimit(
      Supplier<AuthState> state,
      LongSupplier bytesMax,
      Supplier<CompletableFuture<Void>> readBarrier) {
    this.unapplied = new UnappliedCommands(readBarrier, KvError.TOO_MANY_USERS::exception);
    this.state = state;
    this.bytesMax = bytesMax;
  }

  /** Starts the proposal of a command, or fails with TOO_MANY_USERS if the command's result might not fit. */
  <T> CompletableFuture<T> admit(KvCommand command, Supplier<CompletableFuture<T>> proposal) {
    if (!isLimited(command)) {
      return proposal.get();
    }
    long bytes = AuthState.heapBytes(command, 0);
    return unapplied.tryPropose(
        bytes, bytesMax.getAsLong() - state.get().heapBytes() - bytes, proposal);
  }

  /**
   * Returns whether the limit applies to a command. It doesn't to removals, ordinary password changes, and the setup of root, so
   * that an operator can still clean up and enable authentication.
   */
  private static boolean isLimited(KvCommand command) {
    return switch (command.getBodyCase()) {
      case USER_ADD -> !command.getUserAdd().getName().equals(AuthState.ROOT);
      case ROLE_ADD -> !command.getRoleAdd().getName().equals(AuthState.ROOT);
      case USER_GRANT_ROLE -> !command.getUserGrantRole().getRole().equals(AuthState.ROOT);
      case USER_CHANGE_PASSWORD ->
          command.getUserChangePassword().getHashedPassword().length() > BCRYPT_HASH_LENGTH;
      case ROLE_GRANT_PERMISSION -> true;
      default -> false;
    };
  }
}
