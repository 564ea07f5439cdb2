package io.balsa.kv.call;

/** A call with a stream of responses. Once the call {@linkplain #isClosed is closed}, responses and errors are ignored. */
public interface StreamCall<R> extends Call {
  /** Whether the client has read enough of the earlier responses. The transport buffers any number of unread ones. */
  boolean isReady();

  /** Sets the action that runs on the transport's thread when the call may have become ready. */
  void onReady(Runnable action);

  /**
   * Adds an action that runs once when the call has ended: the transport has sent the status, or the call was
   * cancelled. Runs on the transport's thread, or immediately if the call has already ended.
   */
  void onEnd(Runnable action);

  void send(R response);

  /** Closes the call with the status OK. */
  void complete();

  /** Closes the call with the {@linkplain io.balsa.kv.rpc.CallStatus#of status for a failure}. */
  void fail(Throwable failure);
}
