package io.balsa.kv.state;

import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import java.util.Objects;

/**
 * The result of a committed command. Identical on every member, except that a member with little free memory drops
 * large responses. Immutable and thread-safe.
 */
public sealed interface KvResult {

  /**
   * A command that took effect.
   *
   * @param response the API's response, such as a {@code PutResponse}. Its header contains only the revision; the
   *     server that sends the response adds the cluster id, member id and term. The headers of the responses within a
   *     transaction remain unchanged.
   */
  record Ok(Message response) implements KvResult {
    public Ok {
      Objects.requireNonNull(response, "response");
    }
  }

  /** A rejected command. It had no effect. */
  record Failed(KvError error) implements KvResult {
    public Failed {
      Objects.requireNonNull(error, "error");
    }
  }

  /** A command that took effect, but whose response doesn't fit into this member's memory. */
  record ResponseDropped() implements KvResult {}
}
