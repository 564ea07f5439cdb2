package io.balsa.raft.transport.netty;

import io.balsa.raft.model.Internal;
import java.io.IOException;

/** The failure of a {@linkplain NettyTransport#request request} to a peer. The message is the reason. */
@Internal
public final class RequestFailedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isOutcomeUnknown;

  RequestFailedException(String reason, boolean isOutcomeUnknown) {
    super(reason);
    this.isOutcomeUnknown = isOutcomeUnknown;
  }

  /** Returns false if the request never reaches the peer's handler, so that it can safely be repeated. */
  public boolean isOutcomeUnknown() {
    return isOutcomeUnknown;
  }
}
