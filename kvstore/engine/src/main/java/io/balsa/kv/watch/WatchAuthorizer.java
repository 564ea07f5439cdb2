package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Identifies the user who creates a watch. Called on a gRPC thread, in the context of the call; must not block. */
@FunctionalInterface
public interface WatchAuthorizer {
  WatchAuthorizer ALLOW_ALL = () -> CompletableFuture.completedFuture(Owner.MEMBER);

  /** Completes on any thread. Fails if this member can't find out who the user is. */
  CompletableFuture<Owner> identify();

  /** The user of a watch. */
  @FunctionalInterface
  interface Owner {
    /** The owner of the watches that this member opens for itself. */
    Owner MEMBER = auth -> Permissions.UNRESTRICTED;

    /** @throws KvException if the user isn't authenticated in this state */
    Permissions permissionsIn(AuthState auth);

    /** Returns the reason to cancel a watch of these keys; empty if the user may read them. */
    default Optional<String> denial(AuthState auth, KeyRange keys) {
      try {
        permissionsIn(auth).read(keys);
        return Optional.empty();
      } catch (KvException denied) {
        return Optional.of(cancelReason(denied.error()));
      }
    }
  }

  /** Returns the cancel reason for an error, in the format that etcd's clients parse. */
  private static String cancelReason(KvError error) {
    StringBuilder code = new StringBuilder();
    for (String word : error.code().name().split("_", -1)) {
      code.append(word, 0, 1).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = " + code + " desc = " + error.text();
  }
}
