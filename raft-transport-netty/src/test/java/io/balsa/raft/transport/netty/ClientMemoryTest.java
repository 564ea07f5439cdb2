package io.balsa.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Either end of a client's connection has no memory for a large frame. */
final class ClientMemoryTest {
  private static final Bytes SMALL = Bytes.utf8("small");
  private static final Bytes LARGE = Bytes.wrap(new byte[50_000]);
  private static final int BYTES_MAX = 60_000;

  private final ClientAdmission admission = new ClientAdmission(1, BYTES_MAX);
  private final DialedConnection connection = new DialedConnection(0);
  private final EmbeddedChannel client =
      new EmbeddedChannel(new FrameDecoder(BYTES_MAX), connection);
  private final EmbeddedChannel host = new EmbeddedChannel();

  private static final class ScarceMemory extends AbstractByteBufAllocator {
    @Override
    protected ByteBuf newHeapBuffer(int bytes, int bytesMax) {
      if (bytes >= LARGE.size()) {
        throw new OutOfMemoryError("no buffer");
      }
      return Unpooled.buffer(bytes, bytesMax);
    }

    @Override
    protected ByteBuf newDirectBuffer(int bytes, int bytesMax) {
      return newHeapBuffer(bytes, bytesMax);
    }

    @Override
    public boolean isDirectBufferPooled() {
      return false;
    }
  }

  @BeforeEach
  void connect() {
    admission.serve((certificate, request) -> CompletableFuture.completedFuture(request));
    InboundClient inbound = new InboundClient(host, admission);
    FrameDecoder frames = new FrameDecoder(BYTES_MAX);
    frames.admitBodies(inbound::admit);
    host.pipeline().addLast(frames, inbound);
    client.releaseOutbound();
    var welcome =
        WireResponse.newBuilder().setProtocolVersion(ProtocolVersions.supported().newest());
    client.writeInbound(FrameLayout.frame(client.alloc(), FrameType.RESPONSE, welcome.build()));
  }

  private CompletableFuture<Bytes> echo(Bytes request) {
    CompletableFuture<Bytes> response = new CompletableFuture<>();
    // Ignores errors, as a real event loop only logs the errors of its tasks.
    var _ =
        catchThrowable(() -> {
          connection.request(request, response, Duration.ofMinutes(1), client.eventLoop());
          deliver(client, host);
          deliver(host, client);
        });
    return response;
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    from.runPendingTasks();
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.writeInbound(bytes);
    }
  }

  @Test
  void unsentRequestDoesNotGetTheResponseToTheNext() {
    client.config().setAllocator(new ScarceMemory());
    var unsent = echo(LARGE);
    var next = echo(SMALL);
    assertThat(unsent).isCompletedExceptionally();
    assertThatThrownBy(unsent::join).hasCauseInstanceOf(ConnectException.class);
    assertThat(next).isCompletedWithValue(SMALL);
  }

  @Test
  void hostAnswersNothingAfterGapInTheRequests() {
    CompletableFuture<Bytes> dropped = new CompletableFuture<>();
    connection.request(LARGE, dropped, Duration.ofMinutes(1), client.eventLoop());
    client.runPendingTasks();
    client.releaseOutbound();
    assertThat(echo(SMALL)).isNotCompleted();
    assertThat(dropped).isNotCompleted();
  }

  @Test
  void unsentResponseFreesItsReservation() {
    host.config().setAllocator(new ScarceMemory());
    assertThat(echo(LARGE)).isNotCompleted();
    assertThat(admission.reserve(new AtomicLong(), BYTES_MAX)).isTrue();
  }
}
