package io.balsa.raft.transport.netty;

import io.balsa.raft.message.GroupMessage;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.spi.NodeLog;
import io.balsa.raft.transport.netty.Handshake.Caller;
import io.balsa.raft.transport.netty.tls.CertificateWatch;
import io.balsa.raft.transport.netty.tls.PeerCertificate;
import io.balsa.raft.transport.netty.tls.TlsFailures;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameDecompressor;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.balsa.raft.transport.netty.wire.MessageCodec;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.balsa.raft.transport.netty.wire.proto.Hello;
import io.balsa.raft.transport.netty.wire.proto.HelloAnswer;
import io.balsa.raft.transport.netty.wire.proto.QuestionAnswer;
import io.balsa.raft.transport.netty.wire.proto.WireRequest;
import io.balsa.raft.transport.netty.wire.proto.WireResponse;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** An inbound TCP connection, which carries messages or requests after the handshake. Runs on the channel's event loop. */
final class InboundConnection extends ChannelInboundHandlerAdapter {
  private enum State {
    HANDSHAKE,
    /** The address of the other host is being verified. */
    VERIFYING,
    /** A query from an unidentified host is being answered. */
    ANSWERING,
    ADMITTED,
    /** Refused or closed: further frames are ignored. */
    DONE
  }

  private final NodeLog log;
  private final Acceptor acceptor;
  private final ConnectionSettings settings;
  private final FrameDecoder frames;

  private State state = State.DONE;
  private @Nullable ScheduledFuture<?> deadline;
  private @Nullable FrameDecompressor decompressor;

  /** Set once the handshake is accepted. */
  private @Nullable Admission admission;

  private record Admission(Caller caller, PeerCounters counters, InboundRequests requests) {}

  InboundConnection(Acceptor acceptor, ConnectionSettings settings, FrameDecoder frames) {
    this.log = settings.config().names().log(InboundConnection.class);
    this.acceptor = acceptor;
    this.settings = settings;
    this.frames = frames;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!acceptor.handshakeStarted(context.channel())) {
      ConnectionPipeline.close(context);
      return;
    }
    state = State.HANDSHAKE;
    context
        .pipeline()
        .addBefore(context.pipeline().context(frames).name(), null, new HttpDetector());
    Duration timeout = settings.config().handshakeTimeout();
    closeAfter(context, timeout, "it sent no handshake within " + timeout.toMillis() + " ms");
  }

  /** Closes the connection after the timeout, unless {@link #enter} cancels this deadline first. */
  private void closeAfter(ChannelHandlerContext context, Duration timeout, String reason) {
    deadline =
        context
            .executor()
            .schedule(
                () -> reject(context, reason, RepeatedProblem.RESTART),
                timeout.toNanos(),
                TimeUnit.NANOSECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message)
      throws WireFormatException {

    switch (state) {
      case HANDSHAKE -> verifyAddress(context, message);
      case VERIFYING, ANSWERING ->
          throw new WireFormatException("a host sent a second frame before the first was answered");
      case ADMITTED -> onFrame(context, (Frame) message, Objects.requireNonNull(admission));
      case DONE -> log.trace("ignored a frame from {}", context.channel().remoteAddress());
    }
  }

  /** Verifies the address of the other host if the settings require it, then processes its first frame or HTTP request. */
  private void verifyAddress(ChannelHandlerContext context, Object first)
      throws WireFormatException {
    Optional<ClientAddressVerifier> verifier = settings.security().clientAddresses();
    Optional<X509Certificate> certificate = PeerCertificate.of(context.channel());
    if (verifier.isEmpty() || certificate.isEmpty()) {
      onFirstMessage(context, first);
      return;
    }
    state = State.VERIFYING;
    InetAddress client = Acceptor.addressOf(context.channel());
    var _ =
        verifier
            .get()
            .verify(client, certificate.get())
            .whenCompleteAsync(
                (verified, failure) -> onAddressVerified(context, first, failure),
                context.executor());
  }

  private void onAddressVerified(
      ChannelHandlerContext context, Object first, @Nullable Throwable failure) {
    if (state != State.VERIFYING) {
      return;
    }
    if (failure != null) {
      reject(context, String.valueOf(failure.getMessage()), Duration.ZERO);
      return;
    }
    try {
      onFirstMessage(context, first);
    } catch (WireFormatException e) {
      reject(context, String.valueOf(e.getMessage()), Duration.ZERO);
    }
  }

  private void onFirstMessage(ChannelHandlerContext context, Object first)
      throws WireFormatException {
    if (!(first instanceof Frame frame)) {
      onHttp(context, (HttpDetector.Request) first);
    } else if (frame.type() == FrameType.CLIENT_HELLO) {
      onClient(context, frame.parse(FrameType.CLIENT_HELLO, Hello.parser()));
    } else if (frame.type() == FrameType.QUESTION) {
      onQuestion(context, Handshake.readQuestion(frame));
    } else {
      onHello(context, Handshake.readHello(frame));
    }
  }

  /** Leaves all further frames to an {@link InboundClient}, which has no access to Raft's messages. */
  private void onClient(ChannelHandlerContext context, Hello hello) {
    enter(State.DONE);
    Channel channel = context.channel();
    Optional<String> refusal =
        settings
            .handshake()
            .checkCluster(hello)
            .map(HandshakeRefusal::text)
            .or(() -> settings.security().checkClient(channel))
            .or(() -> acceptor.clients().admit(channel));
    WireResponse.Builder answer = WireResponse.newBuilder();
    if (refusal.isPresent()) {
      acceptor
          .refused()
          .add("a client at " + acceptor.describe(channel), refusal.get(), RepeatedProblem.RESTART);
      answer.setFailure(refusal.get());
    } else {
      answer.setProtocolVersion(Handshake.versionOf(hello));
      ConnectionPipeline.prepareForClient(channel, frames, false);
      Optional.ofNullable(channel.pipeline().get(CertificateWatch.class))
          .ifPresent(CertificateWatch::endAtExpiry);
      InboundClient client = new InboundClient(channel, acceptor.clients());
      frames.admitBodies(client::admit);
      context.pipeline().addBefore(context.name(), null, client);
    }
    context
        .writeAndFlush(FrameLayout.frame(context.alloc(), FrameType.RESPONSE, answer.build()))
        .addListener(
            refusal.isPresent()
                ? ChannelFutureListener.CLOSE
                : ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  private void onHello(ChannelHandlerContext context, Hello hello) throws WireFormatException {
    settings.handshake().foreignCall(hello).ifPresent(settings.unknownPeers()::onForeignCall);
    Optional<HandshakeRefusal> refusal =
        settings
            .handshake()
            .checkHello(
                hello,
                node -> acceptor.isKnown(node, hello, context.channel()),
                settings.unknownPeers()::wasRemoved);
    if (refusal.isPresent()) {
      refuse(context, hello, refusal.get());
      return;
    }
    Caller caller = Handshake.caller(hello);
    Optional<HandshakeRefusal> impostor =
        settings.security().checkIdentity(context.channel(), caller.node());
    if (impostor.isPresent()) {
      refuse(context, hello, impostor.get());
      return;
    }
    Optional<PeerCounters> counters =
        acceptor.admit(caller, hello.getEndpoint(), context.channel());
    if (counters.isEmpty()) {
      reject(context, caller.node() + " was removed", RepeatedProblem.RESTART);
      return;
    }
    enter(State.ADMITTED);
    admission =
        new Admission(
            caller,
            counters.get(),
            new InboundRequests(context.channel(), caller.node(), settings.deliveries()));
    frames.limitBodiesTo(
        caller.purpose() == ConnectionPurpose.REQUESTS
            ? OutboundRequests.FRAME_BYTES_MAX
            : settings.config().frameBytesMax());
    int millis = hello.getLivenessTimeoutMillis();
    Duration timeout = millis > 0 ? Duration.ofMillis(millis) : settings.config().livenessTimeout();
    context.pipeline().addFirst(new LivenessMonitor(timeout, false));
    HelloAnswer accepted = settings.handshake().accept(hello, settings.endpoints().toSend());
    answer(context, accepted.toBuilder().setAcceptsZstd(acceptsZstd(context)).build())
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  private void refuse(ChannelHandlerContext context, Hello hello, HandshakeRefusal refusal)
      throws WireFormatException {
    String from = acceptor.describe(context.channel());
    List<GroupMessage> messages = List.of();
    if (refusal.isForStranger()) {
      NodeId stranger = Handshake.caller(hello).node();
      from = stranger + " at " + Acceptor.addressOf(context.channel()).getHostAddress();
      messages = settings.deliveries().messagesToStranger(stranger);
    }
    acceptor.refused().add(from, refusal.text(), refusal.patience());
    enter(State.DONE);
    answer(context, settings.handshake().refuse(refusal, messages))
        .addListener(ChannelFutureListener.CLOSE);
  }

  private static ChannelFuture answer(ChannelHandlerContext context, HelloAnswer answer) {
    return context.writeAndFlush(
        FrameLayout.frame(context.alloc(), FrameType.HELLO_ANSWER, answer));
  }

  private boolean startAnswering(ChannelHandlerContext context) {
    if (!acceptor.queryStarted()) {
      reject(context, "too many queries at the same time", Duration.ZERO);
      return false;
    }
    enter(State.ANSWERING);
    closeAfter(context, UnknownPeerHandler.ANSWER_TIMEOUT, "no answer to a query in time");
    return true;
  }

  private void onHttp(ChannelHandlerContext context, HttpDetector.Request request) {
    if (!startAnswering(context)) {
      return;
    }
    var _ =
        settings
            .config()
            .http()
            .respond(request.method(), request.target(), request.headers())
            .whenCompleteAsync(
                (response, failure) -> {
                  if (failure != null) {
                    reject(context, String.valueOf(failure.getMessage()), Duration.ZERO);
                  } else {
                    context
                        .writeAndFlush(Unpooled.wrappedBuffer(response.toByteArray()))
                        .addListener(ChannelFutureListener.CLOSE);
                  }
                },
                context.executor());
  }

  private void onQuestion(ChannelHandlerContext context, Bytes question) {
    if (!startAnswering(context)) {
      return;
    }
    var _ =
        settings
            .unknownPeers()
            .answer(question)
            .handle((answer, failure) ->
                failure == null
                    ? Handshake.answer(answer)
                    : Handshake.failedAnswer(String.valueOf(failure.getMessage())))
            .whenCompleteAsync((answer, never) -> sendAnswer(context, answer), context.executor());
  }

  private void sendAnswer(ChannelHandlerContext context, QuestionAnswer answer) {
    // Until the answer is written, the connection still counts as a query and keeps its deadline.
    if (state == State.ANSWERING) {
      context
          .writeAndFlush(FrameLayout.frame(context.alloc(), FrameType.QUESTION_ANSWER, answer))
          .addListener(ChannelFutureListener.CLOSE);
    }
  }

  private boolean acceptsZstd(ChannelHandlerContext context) {
    return settings.config().compression().isAllowedOn(context.channel());
  }

  private byte[] decompress(ChannelHandlerContext context, Frame frame) throws WireFormatException {
    if (decompressor == null) {
      decompressor = new FrameDecompressor(context.alloc(), settings.config().frameBytesMax());
    }
    return decompressor.decompress(frame.body());
  }

  private void onFrame(ChannelHandlerContext context, Frame frame, Admission from)
      throws WireFormatException {
    boolean isCompressed = frame.type() == FrameType.COMPRESSED_MESSAGES && acceptsZstd(context);
    if (isCompressed || frame.type() == FrameType.MESSAGES) {
      Frame plain =
          isCompressed ? new Frame(FrameType.MESSAGES, decompress(context, frame)) : frame;
      List<GroupMessage> messages = MessageCodec.decode(plain.body());
      from.counters.received(plain.sizeBytes());
      settings.deliveries().messages(from.caller.node(), messages);
    } else if (frame.type() != FrameType.PING) {
      from.requests.onRequest(frame.parse(FrameType.REQUEST, WireRequest.parser()));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent handshake
        && !handshake.isSuccess()
        && !(handshake.cause() instanceof ClosedChannelException) // for example, by a port scan
        && isInHandshake()) {
      reject(context, TlsFailures.describe(handshake.cause()), Duration.ZERO);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause = TlsFailures.unwrap(failure);
    if (isInHandshake()) {
      boolean isOfNetwork = ConnectionFailure.isOfNetwork(cause);
      reject(
          context,
          ConnectionFailure.describe(cause),
          isOfNetwork ? RepeatedProblem.RESTART : Duration.ZERO);
      return;
    }
    enter(State.DONE);
    Object from = admission == null ? context.channel().remoteAddress() : admission.caller;
    if (cause instanceof WireFormatException) {
      log.warn(
          "{}: closing the connection from {}: {}",
          settings.config().self(),
          from,
          cause.getMessage());
    } else if (cause instanceof IOException) {
      log.debug("{}: lost the connection from {}", settings.config().self(), from, cause);
    } else {
      log.error(
          "{}: closing the connection from {} after an unexpected error",
          settings.config().self(),
          from,
          cause);
    }
    ConnectionPipeline.close(context);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    enter(State.DONE);
    if (decompressor != null) {
      decompressor.close();
    }
    acceptor.channelClosed(context.channel());
    if (admission != null) {
      acceptor.left(admission.caller, context.channel());
    }
  }

  /** @param patience how long this can happen in a healthy cluster */
  private void reject(ChannelHandlerContext context, String why, Duration patience) {
    acceptor.refused().add(acceptor.describe(context.channel()), why, patience);
    enter(State.DONE);
    ConnectionPipeline.close(context);
  }

  private boolean isInHandshake() {
    return state == State.HANDSHAKE || state == State.VERIFYING || state == State.ANSWERING;
  }

  /** Ends the handshake, or the answer to a query, and cancels its deadline. */
  private void enter(State next) {
    if (state == State.ANSWERING) {
      acceptor.queryEnded();
    } else if (isInHandshake()) {
      acceptor.handshakeEnded();
    }
    state = next;
    if (deadline != null) {
      deadline.cancel(false);
    }
  }
}
