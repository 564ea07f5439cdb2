package io.balsa.kv.simulator.auth;

import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.auth.AuthCommands;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users and roles at a log position. The store's pure functions compute the next state, but {@link Rights} and the
 * epochs interpret it independently. Immutable.
 *
 * @param epochs for each user, the index of the last command that invalidated the user's tokens
 */
record Policy(AuthState state, Map<String, Long> epochs) {
  static final Policy INITIAL = new Policy(AuthState.INITIAL, Map.of());

  /** Returns the users and roles after a command; this same object if the command doesn't change them. */
  Policy after(KvCommand command, long index) {
    AuthState next = stateAfter(command);
    if (next.equals(state)) {
      return this;
    }
    Map<String, Long> nextEpochs = new HashMap<>(epochs);
    switch (command.getBodyCase()) {
      case AUTH_DISABLE -> nextEpochs.replaceAll((user, epoch) -> index);
      case USER_ADD -> nextEpochs.put(command.getUserAdd().getName(), index);
      case USER_CHANGE_PASSWORD -> nextEpochs.put(command.getUserChangePassword().getName(), index);
      case USER_DELETE -> nextEpochs.remove(command.getUserDelete().getName());
      default -> {}
    }
    return new Policy(next, nextEpochs);
  }

  private AuthState stateAfter(KvCommand command) {
    if (Stream.of("AUTH_", "USER_", "ROLE_").noneMatch(command.getBodyCase().name()::startsWith)) {
      return state;
    }
    try {
      Permissions.of(state, command.hasCaller() ? command.getCaller() : null).requireRoot();
      return AuthCommands.of(command, state);
    } catch (KvException refused) {
      return state;
    }
  }

  /** Returns the log index of the last command that invalidated the user's tokens; 0 if the user doesn't exist. */
  long epoch(String user) {
    return epochs.getOrDefault(user, 0L);
  }

  boolean permits(@Nullable String user, Attempt attempt) {
    return !state.enabled()
        || Optional.ofNullable(user)
            .flatMap(state::user)
            .map(known -> new Rights(known, state))
            .filter(attempt.needs())
            .isPresent();
  }
}
