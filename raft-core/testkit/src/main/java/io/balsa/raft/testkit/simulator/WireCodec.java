package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Internal;
import java.util.Optional;

/**
 * The codec of a transport. Runs with a codec send each message in its encoded form. Each run has its own instance,
 * which needn't be thread-safe. Equal messages must be encoded to equal bytes in every JVM.
 */
@Internal
public interface WireCodec {
  /** Returns the message as a complete frame, including checksums. */
  byte[] encode(GroupMessage message);

  /**
   * Returns the message of a single frame, or empty if the codec rejects the frame. Damaged frames must be rejected.
   */
  Optional<GroupMessage> decode(byte[] frame);
}
