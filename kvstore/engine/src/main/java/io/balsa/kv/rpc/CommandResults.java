package io.balsa.kv.rpc;

import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.state.KvResult;

/** Extracts the response from the result of a command. */
public final class CommandResults {

  private CommandResults() {}

  /** @throws io.balsa.kv.api.KvException if the command had no effect */
  public static <T> T of(KvResult result, Class<T> responseType) {
    return switch (result) {
      case KvResult.Ok ok -> responseType.cast(ok.response());
      case KvResult.Failed failed -> throw failed.error().exception();
      case KvResult.ResponseDropped _ -> throw responseDropped();
    };
  }

  /**
   * Returns the error for a command that took effect, but whose response doesn't fit into the memory. It doesn't have the code of
   * the limits, after which clients and proxies assume that nothing has happened.
   */
  public static CallException responseDropped() {
    return new CallException(
        Code.UNKNOWN,
        "etcdserver: the request was applied, but its response doesn't fit into the"
            + " memory of this member; omit prev_kv, or read fewer keys in a transaction that writes");
  }

  static boolean isResponseDropped(Throwable cause) {
    return cause instanceof CallException failed
        && failed.status().equals(responseDropped().status());
  }
}
