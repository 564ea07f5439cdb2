package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.call.Credentials;
import io.balsa.kv.model.KeyRange;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.auth.Permissions;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Identifies the user who creates a watch. Called on the transport's thread; must not block. */
@FunctionalInterface
public interface WatchAuthorizer {
  WatchAuthorizer ALLOW_ALL = credentials -> CompletableFuture.completedFuture(Owner.MEMBER);

  /** Completes on any thread. Fails if this member can't find out who the user is. */
  CompletableFuture<Owner> identify(Credentials credentials);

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
    return "rpc error: code = " + error.code().goName() + " desc = " + error.text();
  }
}
