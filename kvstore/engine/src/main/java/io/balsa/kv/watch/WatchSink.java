package io.balsa.kv.watch;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.WatchResponse;

/**
 * The receiver of a stream's responses: a client's call or a listener in this process. Only the hub's thread calls a sink.
 * The methods must not block or throw. No method is called after {@link #fail}.
 */
public interface WatchSink {

  /**
   * Returns whether the sink accepts more responses. If this returns false, the implementation must call
   * {@link WatchStream#onReady} when the sink accepts responses again.
   */
  boolean isReady();

  /** Returns the memory that the sink needs for a response, as a multiple of its encoded size. Called on any thread. */
  default int responseCopies() {
    return 1;
  }

  void send(WatchResponse response);

  /** Called when the stream can accept one more request. */
  void pullRequest();

  void fail(KvError error);
}
