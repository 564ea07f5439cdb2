package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.message.Message;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.model.HostIdentity;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SendQueueTest {
  private static final int FRAME_BYTES_MAX = 4096;

  private final PeerCounters counters = new PeerCounters();
  private final List<GroupMessage> discarded = new ArrayList<>();
  private final SendQueue outbox = new SendQueue(FRAME_BYTES_MAX, counters, discarded::add);

  @Test
  void messagesBeyondLimitAreDroppedAndCounted() {
    outbox.limitTo(2_500);
    outbox.offer(List.of(ofBytes(1_000)));
    outbox.offer(List.of(ofBytes(1_000)));
    outbox.offer(List.of(ofBytes(1_000)));
    assertThat(counters.snapshot().messagesDropped()).isEqualTo(1);

    // Removed from the queue but not written yet, so its bytes remain reserved.
    SendQueue.Batch batch = outbox.nextBatch().orElseThrow();
    assertThat(batch.messages()).isEqualTo(2);
    outbox.offer(List.of(ofBytes(1_000)));
    assertThat(counters.snapshot().messagesDropped()).isEqualTo(2);

    outbox.release(batch);
    outbox.offer(List.of(ofBytes(1_000)));
    assertThat(outbox.nextBatch().orElseThrow().messages()).isEqualTo(1);
    assertThat(counters.snapshot().messagesDropped()).isEqualTo(2);
  }

  @Test
  void emptyQueueAcceptsMessageBeyondLimit() {
    outbox.limitTo(10);
    outbox.offer(List.of(ofBytes(3_000)));
    assertThat(outbox.nextBatch()).isPresent();
  }

  @Test
  void messagesAreSplitAcrossFrames() {
    outbox.limitTo(Long.MAX_VALUE);
    outbox.offer(List.of(ofBytes(2_000), ofBytes(2_000), ofBytes(2_000)));
    assertThat(outbox.nextBatch().orElseThrow().messages()).isEqualTo(2);
    assertThat(outbox.nextBatch().orElseThrow().messages()).isEqualTo(1);
    assertThat(outbox.nextBatch()).isEmpty();
  }

  @Test
  void onlyOversizedMessageIsDropped() {
    outbox.limitTo(Long.MAX_VALUE);
    outbox.offer(List.of(ofBytes(FRAME_BYTES_MAX), ofBytes(10)));
    assertThat(outbox.nextBatch().orElseThrow().messages()).isEqualTo(1);
    assertThat(counters.snapshot().messagesDropped()).isEqualTo(1);
  }

  @Test
  void droppedMessagesReleaseTheirBytes() {
    outbox.limitTo(1_500);
    outbox.offer(List.of(ofBytes(1_000)));
    outbox.dropAll();
    outbox.offer(List.of(ofBytes(1_000)));
    outbox.offer(List.of(ofBytes(1)));
    assertThat(outbox.nextBatch().orElseThrow().messages()).isEqualTo(2);
    assertThat(counters.snapshot().messagesDropped()).isEqualTo(1);
  }

  /** Sending an oversized message again would fail again. */
  @Test
  void droppedMessagesAreReportedUnlessOversized() {
    GroupMessage waiting = ofBytes(1_000);
    GroupMessage beyondLimit = ofBytes(1_001);
    outbox.limitTo(1_500);
    outbox.offer(List.of(waiting));
    outbox.offer(List.of(beyondLimit));
    outbox.dropAll();
    outbox.offer(List.of(ofBytes(FRAME_BYTES_MAX)));
    assertThat(outbox.nextBatch()).isEmpty();
    assertThat(discarded).containsExactly(beyondLimit, waiting);
  }

  private static GroupMessage ofBytes(int bytes) {
    Message message = new Message.ProposeRequest(1, 1, List.of(Bytes.wrap(new byte[bytes])));
    return new GroupMessage(GroupId.DEFAULT, message, HostIdentity.NONE);
  }
}
