package io.balsa.kv.call;

import com.google.protobuf.Message;
import io.balsa.kv.rpc.CallStatus;
import org.jspecify.annotations.Nullable;

/**
 * Carries the messages of one call, for example over gRPC or as JSON. Methods are called on any thread and must not block.
 * Calls that send or close never overlap, and none follows {@link #close}.
 */
public interface CallTransport {
  /** A header that etcd's Go client sends with every call. */
  String CLIENT_VERSION = "client-api-version";

  Connection connection();

  /** Whether authentication is enabled, but no call on this call's connection has had a user yet. */
  boolean isAnonymous();

  /** Whether the client port requires a certificate, but the client has come through another listener without one. */
  default boolean lacksCertificate() {
    return false;
  }

  /** Reports that this call has a user, so that its connection is no longer anonymous. */
  default void onUser() {}

  /** Returns the last value of the header with this lower-case name; null if there is none. */
  @Nullable String header(String name);

  /** Returns the memory that the headers take. */
  long headerBytes();

  /** The copies of a request that a cancelled call can keep in memory: the received bytes, the message and the command. */
  int RETAINED_COPIES = 3;

  /**
   * Returns how many of the bytes that this transport has reserved are still in use by the work of a cancelled call.
   *
   * @param requestBytes the size of the latest request
   */
  default long retainedBytes(int requestBytes) {
    return 0;
  }

  /** Asks for further requests, which must not be delivered before {@link Dispatcher#start} has returned. */
  void pull(int requests);

  /**
   * Returns whether the client can take another response. After false, {@link Listener#onReady} must follow when it has read
   * enough.
   */
  boolean isReady();

  /** @param response a Protobuf message, or a {@link io.balsa.kv.model.WireMessage} */
  void send(Object response);

  void close(CallStatus status);

  /** Receives the events of a call from its transport, one at a time. */
  interface Listener {
    /** Delivers a request that was {@linkplain #pull pulled}. */
    void onRequest(EncodedRequest request);

    default void onRequest(Message request) {
      onRequest(EncodedRequest.of(request));
    }

    /**
     * Announces input of more than {@link EncodedRequest#UNCOUNTED_BYTES}, before the transport reads it. Returns false if
     * the input must be discarded: the call has failed, for example because it has no user.
     */
    boolean acceptsLargeInput();

    /** Fails the call, for example because a request is malformed. May be called on any thread. */
    void fail(Throwable failure);

    /** Reports that all requests were delivered. */
    void onHalfClose();

    void onReady();

    /** Reports the size of the response after the transport has converted it and dropped the other copies. */
    void onConverted(long bytes);

    /**
     * Releases the call's memory. Must be called when the status was sent, the client has cancelled the call, or its
     * deadline has passed. Idempotent.
     */
    void onEnd();
  }
}
