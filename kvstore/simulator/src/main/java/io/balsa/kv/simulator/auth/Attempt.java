package io.balsa.kv.simulator.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.balsa.kv.call.Rpc;
import java.util.function.Predicate;

/**
 * A request, and what {@code docs/store/security.md} promises for it.
 *
 * @param value the unique value that the request puts, if it puts one
 */
record Attempt(
    Rpc rpc, Message request, Checked checked, Predicate<Rights> needs, ByteString value) {
  /** The oldest users and roles by which a member may serve the request. */
  enum Checked {
    /** Those of the member when the request arrived, or those of the data that it has read. */
    LOCALLY,
    /** Those of the cluster when the request arrived, or those of the data that it has read. */
    LINEARIZABLY,
    /** Those of the member when it sends a response. */
    PER_RESPONSE
  }
}
