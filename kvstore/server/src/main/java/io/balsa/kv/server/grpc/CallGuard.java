package io.balsa.kv.server.grpc;

import io.balsa.kv.http.ClientSession;
import io.balsa.kv.http.IncompleteHeaders;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.server.port.ClientLimits;
import io.balsa.kv.server.port.ConnectionLimit;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link ClientLimits} to the calls of a gRPC connection: refuses calls above the limit, delays large
 * requests, and cancels calls without progress. Located between the HTTP/2 decoder and gRPC, from which it
 * diverts plain HTTP requests.
 * Runs on the connection's event loop.
 */
final class CallGuard extends Http2FrameListenerDecorator {

  private final Http2ConnectionHandler handler;
  private final Http2Connection connection;
  private final ClientLimits limits;
  private final OpenCalls calls;
  private final RequestGate requests;
  private final ResponseMonitor responses;
  private final HttpStreams http;
  private final ReceiveWindows.Window window;

  /**
   * Limits the memory of incomplete headers, and is told of each decoded frame. Rare frames needn't be reported, because the next
   * frame resets its count.
   */
  private final IncompleteHeaders incomplete;

  private final AtomicInteger streams = new AtomicInteger();

  private boolean hasSettings;

  /** The number of calls for which this connection has reserved memory. One is always included, so that a probe is never refused. */
  private int coveredCalls = 1;

  /** The connection's Netty context. Set when the client starts its first call, before {@link #calls} learns of this connection. */
  private @Nullable ChannelHandlerContext context;

  private CallGuard(
      Http2ConnectionHandler handler,
      Http2FrameListener grpc,
      ClientLimits limits,
      OpenCalls calls,
      ReceiveWindows windows,
      HttpStreams.Service service) {
    super(grpc);
    this.window = windows.open();
    this.handler = handler;
    this.connection = handler.connection();
    this.limits = limits;
    this.calls = calls;
    this.incomplete = IncompleteHeaders.ofHttp2(limits.memory().headers());
    this.requests = new RequestGate(this, handler, grpc, limits);
    this.responses = new ResponseMonitor(this, handler, limits.memory().responses());
    this.http = new HttpStreams(this, handler, limits, service);
  }

  static void install(
      Http2ConnectionHandler handler,
      ClientLimits limits,
      OpenCalls calls,
      ReceiveWindows windows,
      HttpStreams.Service service) {
    CallGuard guard =
        new CallGuard(handler, handler.decoder().frameListener(), limits, calls, windows, service);
    handler.decoder().frameListener(guard);
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamActive(Http2Stream stream) {
                guard.streams.incrementAndGet();
              }

              @Override
              public void onStreamHalfClosed(Http2Stream stream) {
                guard.resetIfAnswered(stream);
              }

              @Override
              public void onStreamClosed(Http2Stream stream) {
                guard.onCallClosed();
                guard.requests.onClosed(stream);
                guard.http.onClosed(stream);
              }
            });
  }

  /** Installs the limit for incomplete headers at the first SETTINGS frame, with which every connection begins. */
  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    if (!hasSettings) {
      hasSettings = true;
      ctx.pipeline().addBefore(ctx.name(), null, incomplete);
    }
    listener.onSettingsRead(ctx, settings);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    if (admit(ctx, streamId, headers, endOfStream)) {
      listener.onHeadersRead(ctx, streamId, headers, padding, endOfStream);
      requests.onStarted(ctx, streamId);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    if (admit(ctx, streamId, headers, endOfStream)) {
      listener.onHeadersRead(
          ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
      requests.onStarted(ctx, streamId);
    }
  }

  /** Returns false if the call is refused, or if it is a plain HTTP request. */
  private boolean admit(
      ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean endOfStream) {
    incomplete.onDecoded();
    if (context == null) {
      context = ctx;
      calls.addConnection(this);
      ctx.channel().closeFuture().addListener(closed -> calls.removeConnection(this));
    }
    Http2Stream stream = connection.stream(streamId);
    if (stream == null) {
      return true;
    }
    if (ClientSession.of(ctx.channel()).isSpare()
        && HttpMethod.POST.asciiName().contentEquals(headers.method())) {
      cancel(ctx, stream, Reason.TOO_MANY_CONNECTIONS);
      return false;
    }
    if (streams.get() > coveredCalls) {
      if (!calls.tryTake(this)) {
        cancel(ctx, stream, Reason.TOO_MANY_CALLS);
        return false;
      }
      coveredCalls++;
    }
    return !http.takesHeaders(ctx, stream, headers, endOfStream);
  }

  private void onCallClosed() {
    if (coveredCalls > Math.max(1, streams.decrementAndGet())) {
      coveredCalls--;
      calls.release();
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    incomplete.onDecoded();
    int growth = window.onData(data.readableBytes());
    if (growth != 0) {
      handler.decoder().flowController().incrementWindowSize(connection.connectionStream(), growth);
    }
    Http2Stream stream = connection.stream(streamId);
    if (stream == null) {
      return listener.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    return http.takesData(stream, data, endOfStream)
        ? padding
        : requests.onData(ctx, stream, data, padding, endOfStream);
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment)
      throws Http2Exception {
    incomplete.onDecoded();
    responses.onWindowUpdate(streamId, increment);
    listener.onWindowUpdateRead(ctx, streamId, increment);
  }

  @Override
  public void onPingRead(ChannelHandlerContext ctx, long data) throws Http2Exception {
    incomplete.onDecoded();
    listener.onPingRead(ctx, data);
  }

  @Override
  public void onPingAckRead(ChannelHandlerContext ctx, long data) throws Http2Exception {
    incomplete.onDecoded();
    listener.onPingAckRead(ctx, data);
  }

  /** Closes an answered call whose client keeps its side open (RFC 9113, 8.1), because the stream holds memory. */
  private void resetIfAnswered(Http2Stream stream) {
    ChannelHandlerContext ctx = context;
    if (ctx == null || !stream.state().remoteSideOpen() || http.has(stream)) {
      return;
    }
    Runnable reset =
        () -> {
          if (stream.state().remoteSideOpen()) {
            var _ =
                handler.resetStream(ctx, stream.id(), Http2Error.NO_ERROR.code(), ctx.newPromise());
            ctx.flush();
          }
        };
    ctx.executor().execute(reset);
  }

  /** Returns the number of open calls if the connection is anonymous, and otherwise 0. Thread-safe. */
  int anonymousCalls() {
    ChannelHandlerContext ctx = context;
    return ctx != null && ClientSession.of(ctx.channel()).isAnonymous() ? streams.get() : 0;
  }

  /** Closes the connection with all its calls. Thread-safe. */
  void abort() {
    ConnectionLimit.abort(Objects.requireNonNull(context).channel());
  }

  /** Cancels the calls that make no progress, if others need their memory. Thread-safe. */
  void checkProgress() {
    ChannelHandlerContext ctx = context;
    if (ctx == null) {
      return;
    }
    ctx.executor()
        .execute(() -> {
          if (!ctx.channel().isActive()) {
            return;
          }
          try {
            requests.checkProgress();
            responses.checkProgress(ctx);
          } catch (Http2Exception e) {
            handler.onError(ctx, true, e);
          }
        });
  }

  /** Cancels a call for exceeding a limit. Clients treat a refused call as not processed and may retry it. */
  void cancel(ChannelHandlerContext ctx, Http2Stream stream, Reason reason) {
    limits
        .memory()
        .rejections()
        .add(reason, () -> "ended a call of " + ctx.channel().remoteAddress());
    long code =
        (reason == Reason.SLOW_RESPONSE ? Http2Error.CANCEL : Http2Error.REFUSED_STREAM).code();
    try {
      // Pass a reset to gRPC, which then cancels the call as if the client had done so.
      listener.onRstStreamRead(ctx, stream.id(), code);
    } catch (Http2Exception e) {
      handler.onError(ctx, true, e);
    }
    var _ = handler.resetStream(ctx, stream.id(), code, ctx.newPromise());
    ctx.flush();
  }
}
