package io.balsa.kv.server.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import java.net.SocketAddress;
import java.util.concurrent.Semaphore;

/**
 * A plain HTTP request on an HTTP/2 connection, as a channel that reads and writes Netty's HTTP objects. The handlers and
 * limits of HTTP/1.1 therefore work unchanged. The channel closes after one response. Runs on the connection's event loop.
 */
final class HttpStream extends AbstractChannel {
  private static final ChannelMetadata METADATA = new ChannelMetadata(false);

  /** A response is written in pieces, each of which counts as progress for the idle timeout. */
  private static final int PIECE_BYTES = 64 << 10;

  /** A request is read in chunks, as with HTTP/1.1, because the handlers may keep one without reserving memory. */
  private static final int CHUNK_BYTES = 8 << 10;

  private final ChannelConfig config = new DefaultChannelConfig(this);
  private final ChannelHandlerContext connection;
  private final Http2ConnectionHandler http2;
  private final Http2Stream stream;
  private final boolean isHead;
  private final Semaphore waitingRequests;

  /** The input that arrived while the handlers didn't read. Flow control limits it to one window. */
  private ByteBuf unread = Unpooled.EMPTY_BUFFER;

  private boolean isEndUnread;
  private boolean isWaiting;
  private boolean isWriting;
  private boolean hasResponseBegun;
  private boolean hasResponseEnded;
  private volatile boolean isOpen = true;

  /** @param waitingRequests has a permit for each request that may have much unread input */
  HttpStream(
      ChannelHandlerContext connection,
      Http2ConnectionHandler http2,
      Http2Stream stream,
      boolean isHead,
      Semaphore waitingRequests) {
    super(connection.channel());
    this.connection = connection;
    this.http2 = http2;
    this.stream = stream;
    this.isHead = isHead;
    this.waitingRequests = waitingRequests;
  }

  /** Accepts a part of the request's body. Returns false if it would have to wait, but too many requests already do. */
  boolean receive(ByteBuf data, boolean isLast) {
    if (!isOpen) {
      return true;
    }
    if (!config.isAutoRead()
        && !isWaiting
        && unread.readableBytes() + data.readableBytes() > RequestGate.UNREAD_BYTES) {
      isWaiting = waitingRequests.tryAcquire();
      if (!isWaiting) {
        return false;
      }
    }
    // Copy the data, because retaining a small frame would keep the connection's whole receive
    // buffer alive.
    unread =
        unread.isReadable() ? unread.discardSomeReadBytes() : Unpooled.buffer(data.readableBytes());
    unread.writeBytes(data, data.readerIndex(), data.readableBytes());
    isEndUnread = isLast;
    deliver();
    return true;
  }

  @Override
  protected void doBeginRead() {
    if (hasUnread()) {
      eventLoop().execute(this::deliver);
    }
  }

  private boolean hasUnread() {
    return unread.isReadable() || isEndUnread;
  }

  private void deliver() {
    while (config.isAutoRead() && hasUnread()) {
      deliverChunk();
    }
  }

  private void deliverChunk() {
    int bytes = Math.min(unread.readableBytes(), CHUNK_BYTES);
    ByteBuf chunk = Unpooled.buffer(bytes).writeBytes(unread, bytes);
    HttpContent content =
        isEndUnread && !unread.isReadable()
            ? new DefaultLastHttpContent(chunk)
            : new DefaultHttpContent(chunk);
    if (!unread.isReadable()) {
      forgetUnread();
    }
    pipeline().fireChannelRead(content).fireChannelReadComplete();
    try {
      if (http2.decoder().flowController().consumeBytes(stream, bytes)) {
        parent().flush();
      }
    } catch (Http2Exception e) {
      http2.onError(connection, false, e);
    }
  }

  private void forgetUnread() {
    unread = Unpooled.EMPTY_BUFFER;
    isEndUnread = false;
    if (isWaiting) {
      isWaiting = false;
      waitingRequests.release();
    }
  }

  /** Writes the next piece. As with a socket, a message stays in the buffer until the connection has accepted it. */
  @Override
  protected void doWrite(ChannelOutboundBuffer output) {
    Object message = output.current();
    if (isWriting || message == null) {
      return;
    }
    if (!stream.state().localSideOpen() || stream.isResetSent()) {
      abort();
      return;
    }
    isWriting = true;
    ByteBuf body =
        message instanceof HttpContent part && !isHead ? part.content() : Unpooled.EMPTY_BUFFER;
    int bytes = Math.min(body.readableBytes(), PIECE_BYTES);
    boolean isComplete = bytes == body.readableBytes();
    boolean isInterim =
        message instanceof HttpResponse head
            && head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    boolean isEnd = isComplete && !isInterim && message instanceof LastHttpContent;
    ChannelPromise written = connection.newPromise();
    // Continue in a separate task, because the listener runs within HTTP/2's flow controller.
    written.addListener(result ->
        eventLoop()
            .execute(
                result.isSuccess()
                    ? () -> onWritten(output, bytes, isComplete, isEnd)
                    : this::abort));
    boolean hasData = true;
    if (message instanceof HttpResponse response && !hasResponseBegun) {
      hasResponseBegun = !isInterim;
      hasData = bytes > 0;
      Http2Headers headers = HttpConversionUtil.toHttp2Headers(response, false);
      ChannelPromise promise = hasData ? connection.newPromise() : written;
      var _ =
          http2
              .encoder()
              .writeHeaders(connection, stream.id(), headers, 0, isEnd && !hasData, promise);
    }
    if (hasData) {
      var _ =
          http2
              .encoder()
              .writeData(connection, stream.id(), body.readRetainedSlice(bytes), 0, isEnd, written);
    }
    parent().flush();
  }

  private void onWritten(
      ChannelOutboundBuffer output, int bytes, boolean isComplete, boolean isEnd) {
    if (!isOpen) {
      return;
    }
    hasResponseEnded = isEnd;
    output.progress(bytes);
    if (isComplete) {
      output.remove();
    }
    isWriting = false;
    if (isEnd) {
      abort();
    } else {
      doWrite(output);
    }
  }

  /** Closes the channel without asking its handlers, which would wait for the end of the response. */
  void abort() {
    unsafe().close(unsafe().voidPromise());
  }

  @Override
  protected void doClose() {
    isOpen = false;
    forgetUnread();
    if (stream.state() != Http2Stream.State.CLOSED) {
      // After a complete response, the reset only stops the rest of the request (RFC 9113 §8.1).
      Http2Error error = hasResponseEnded ? Http2Error.NO_ERROR : Http2Error.CANCEL;
      var _ = http2.resetStream(connection, stream.id(), error.code(), connection.newPromise());
      parent().flush();
    }
  }

  @Override
  protected void doDisconnect() {
    doClose();
  }

  @Override
  protected void doBind(SocketAddress address) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected AbstractUnsafe newUnsafe() {
    return new AbstractUnsafe() {
      @Override
      public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
        promise.tryFailure(new UnsupportedOperationException());
      }
    };
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return loop == parent().eventLoop();
  }

  @Override
  protected SocketAddress localAddress0() {
    return parent().localAddress();
  }

  @Override
  protected SocketAddress remoteAddress0() {
    return parent().remoteAddress();
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isOpen() {
    return isOpen;
  }

  @Override
  public boolean isActive() {
    return isOpen;
  }

  @Override
  public ChannelMetadata metadata() {
    return METADATA;
  }
}
