package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.transport.netty.LinkStatus.Failure;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection that this host opened. It performs the handshake and reports changes of its state to its
 * {@link PeerConnection}. Runs on the connection's event loop.
 */
final class OutboundConnection extends ChannelInboundHandlerAdapter {
  private static final String BEFORE_ANSWER = " before it answered";

  private final PeerConnection owner;
  private final ConnectionSettings settings;
  private final FrameDecoder frames;
  private boolean answered;

  /** The first failure, which is the cause of any later ones. */
  private @Nullable String closedBecause;

  private Failure closedBy = Failure.OTHER;

  private @Nullable ScheduledFuture<?> deadline;

  OutboundConnection(PeerConnection owner, ConnectionSettings settings, FrameDecoder frames) {
    this.owner = owner;
    this.settings = settings;
    this.frames = frames;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    String endpoint = settings.endpoints().get(settings.config().self());
    var hello =
        settings.handshake().hello(owner.peer(), owner.purpose(), endpoint).toBuilder()
            .setLivenessTimeoutMillis((int) settings.config().livenessTimeout().toMillis());
    if (settings.security().tls().isPresent()) {
      HostProof.addTo(hello, settings.deliveries());
    }
    context
        .writeAndFlush(FrameLayout.frame(context.alloc(), FrameType.HELLO, hello.build()))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    Duration timeout = settings.config().handshakeTimeout();
    deadline =
        context
            .executor()
            .schedule(
                () ->
                    close(
                        context, Failure.SILENT, "no answer within " + timeout.toMillis() + " ms"),
                timeout.toNanos(),
                TimeUnit.NANOSECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message)
      throws WireFormatException {
    if (closedBecause != null) {
      return; // for example, because the host isn't the expected peer
    }
    Frame frame = (Frame) message;
    if (answered) {
      if (frame.type() != FrameType.PING) {
        owner.onResponse(frame.parse(FrameType.RESPONSE, WireResponse.parser()));
      }
      return;
    }
    var answer = Handshake.readAnswer(frame);
    Optional<HandshakeRefusal> refusal = settings.handshake().checkAnswer(answer, owner.peer());
    answered = true;
    cancelDeadline();
    if (refusal.isPresent()) {
      owner.onRefused(context.channel(), refusal.get());
      List<GroupMessage> messages = settings.handshake().messagesIn(answer, owner.peer());
      if (!messages.isEmpty()) {
        settings.deliveries().messages(owner.peer(), messages);
      }
      ConnectionPipeline.close(context);
    } else {
      frames.limitBodiesTo(OutboundRequests.FRAME_BYTES_MAX);
      context.pipeline().addFirst(new LivenessMonitor(settings.config().livenessTimeout(), true));
      owner.onAccepted(context.channel(), answer.getAcceptsZstd());
      settings.endpoints().receive(owner.peer(), answer.getEndpointsMap());
    }
  }

  /** Verifies the peer's identity after the TLS handshake, before any of its frames is processed. */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake) {
      if (handshake.isSuccess()) {
        settings
            .security()
            .checkIdentity(context.channel(), owner.peer())
            .ifPresent(refusal -> close(context, Failure.TLS, refusal.text()));
      } else {
        close(
            context,
            ConnectionFailure.kindOfHandshake(handshake.cause()),
            TlsFailures.describe(handshake.cause()));
      }
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    owner.onWritabilityChanged();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause = TlsFailures.unwrap(failure);
    boolean expected = cause instanceof IOException || cause instanceof WireFormatException;
    String text = expected ? ConnectionFailure.describe(cause) : cause.toString();
    boolean isReset = !answered && ConnectionFailure.isOfNetwork(cause);
    close(context, ConnectionFailure.kindOfHandshake(cause), isReset ? text + BEFORE_ANSWER : text);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    cancelDeadline();
    String because = closedBecause;
    if (because == null) {
      because = answered ? "closed by the peer" : "closed by the peer" + BEFORE_ANSWER;
    }
    owner.onClosed(context.channel(), closedBy, because);
  }

  private void close(ChannelHandlerContext context, Failure kind, String because) {
    if (closedBecause == null) {
      closedBecause = because;
      closedBy = kind;
    }
    ConnectionPipeline.close(context);
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel(false);
    }
  }
}
