package io.balsa.kv.call;

import java.util.function.Consumer;

/** A call with streams of requests and responses. */
public interface BidiCall<Q, R> extends StreamCall<R> {
  /** The most requests of a stream that a handler works on at once. */
  int WINDOW = 128;

  /** The heap size of one request of a stream while it waits for the leader. */
  int REQUEST_BYTES = 768;

  /**
   * Sets the receivers of the client's stream, which run one at a time. Must be called before {@link #pull}.
   *
   * @param halfClose runs after the last request
   */
  void receive(Consumer<Q> requests, Runnable halfClose);

  /** Accepts this number of further requests. */
  void pull(int requests);
}
