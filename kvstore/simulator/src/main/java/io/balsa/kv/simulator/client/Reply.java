package io.balsa.kv.simulator.client;

import io.balsa.kv.api.KvError;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.member.SimMember;
import org.jspecify.annotations.Nullable;

/** The outcome of a unary call, which is that of its last attempt. */
public final class Reply<R> {

  private final SimCall attempt;
  private final CallStatus status;
  private final @Nullable R response;

  Reply(SimCall attempt, CallStatus status, @Nullable R response) {
    this.attempt = attempt;
    this.status = status;
    this.response = response;
  }

  public boolean isOk() {
    return status.isOk();
  }

  public boolean is(KvError error) {
    return Statuses.is(status, error);
  }

  public CallStatus status() {
    return status;
  }

  /** @throws IllegalStateException if the call has failed */
  public R response() {
    if (response == null || !isOk()) {
      throw new IllegalStateException(toString());
    }
    return response;
  }

  /** Returns whether the call has failed, but may have had an effect, or may have one later. */
  public boolean isOutcomeUnknown() {
    return attempt.isOutcomeUnknown();
  }

  public SimMember member() {
    return attempt.member();
  }

  @Override
  public String toString() {
    return attempt + ": " + status.code() + " " + status.text();
  }
}
