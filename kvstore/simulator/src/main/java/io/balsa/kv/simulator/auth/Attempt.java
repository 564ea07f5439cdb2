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
  /** The oldest state of the users and roles against which a member may check the request. */
  enum Checked {
    /** The member's users and roles when the request arrived, or those as of the data that it has read. */
    LOCALLY,
    /** The cluster's users and roles when the request arrived, or those as of the data that it has read. */
    LINEARIZABLY,
    /** The member's users and roles at the time of each response. */
    PER_RESPONSE
  }
}
