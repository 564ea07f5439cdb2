package io.balsa.kv.lock;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.api.KvException;
import io.balsa.kv.rpc.CallException;
import java.util.concurrent.CompletableFuture;

/**
 * The errors of the Lock and Election services. As in etcd, a rejected request fails with the usual text, but with the
 * code UNKNOWN. Stateless.
 */
final class LockErrors {
  private LockErrors() {}

  static <T> CompletableFuture<T> withoutCode(CompletableFuture<T> answer) {
    return answer.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(withoutCode(failure)));
  }

  /**
   * Replaces the code of a rejection by UNKNOWN, as etcd does. Keeps the codes after which clients repeat the request on another
   * member.
   */
  static Throwable withoutCode(Throwable failure) {
    if (KvException.unwrap(failure) instanceof KvException rejection) {
      Code code = rejection.error().code();
      if (code != Code.UNAVAILABLE && code != Code.CANCELLED && code != Code.UNKNOWN) {
        return new CallException(Code.UNKNOWN, rejection.error().text());
      }
    }
    return failure;
  }
}
