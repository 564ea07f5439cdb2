package io.balsa.kv.server.grpc;

import static io.balsa.kv.call.EncodedRequest.UNCOUNTED_BYTES;

import io.balsa.kv.call.CallTransport;
import io.balsa.kv.http.ClientSession;
import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.balsa.kv.server.port.ClientLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** Delays large requests of a gRPC connection until there is memory for them. Runs on the connection's event loop. */
final class RequestGate {
  /*
   * A gRPC message begins with its length. The gate reserves memory for a large message when it sees the length, before
   * it passes the data to gRPC. If too little memory is available, the gate buffers the data instead of passing it on.
   * HTTP/2's flow control then stops the client after one window (ClientLimits.FLOW_CONTROL_WINDOW_BYTES). Once the
   * memory is reserved, the client may send the whole message. The memory is released when the call has ended.
   */

  /** Input that a handler hasn't asked for yet reserves no memory up to this size, which is that of one frame. */
  static final int UNREAD_BYTES = 16 << 10;

  // Each buffered frame takes objects on the heap, so all but the first few must have a minimum
  // average size.
  private static final int SMALL_FRAMES_MAX = 64;
  private static final int FRAME_BYTES_MIN = 64;

  /** The number of copies of a large request: in gRPC's buffers, the message, the command, and the write batch. */
  private static final int COPIES = 4;

  /** The minimum progress of a large request per interval while other requests wait for memory. */
  private static final int PROGRESS_BYTES_MIN = 64 << 10;

  private final CallGuard guard;
  private final Http2ConnectionHandler connection;
  private final Http2FrameListener grpc;
  private final ClientLimits limits;
  private final MemoryBudget budget;
  private final Http2Connection.PropertyKey key;
  private final Http2Connection.PropertyKey callKey;

  RequestGate(
      CallGuard guard,
      Http2ConnectionHandler connection,
      Http2FrameListener grpc,
      ClientLimits limits) {
    this.guard = guard;
    this.connection = connection;
    this.grpc = grpc;
    this.limits = limits;
    this.budget = limits.memory().requests();
    this.key = connection.connection().newKey();
    this.callKey = connection.connection().newKey();
  }

  /** Called after gRPC has read a stream's headers. */
  void onStarted(ChannelHandlerContext ctx, int streamId) {
    CallTransport.Listener call = ctx.channel().attr(GrpcCall.STARTED).getAndSet(null);
    Http2Stream stream = connection.connection().stream(streamId);
    if (call != null && stream != null) {
      stream.setProperty(callKey, call);
    }
  }

  /** Passes data to gRPC or buffers it. Returns the number of bytes processed by gRPC, for flow control. */
  int onData(
      ChannelHandlerContext ctx, Http2Stream stream, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Inbound inbound = stream.getProperty(key);
    if (inbound == null) {
      if (endOfStream && data.readableBytes() <= UNCOUNTED_BYTES) {
        return grpc.onDataRead(ctx, stream.id(), data, padding, true);
      }
      inbound = new Inbound(ctx, stream);
      stream.setProperty(key, inbound);
    }
    return inbound.receive(new Data(data, padding, endOfStream));
  }

  void onClosed(Http2Stream stream) {
    Inbound inbound = stream.removeProperty(key);
    if (inbound != null) {
      inbound.close();
    }
  }

  /** Checks all large requests; see {@link Inbound#checkProgress}. */
  void checkProgress() throws Http2Exception {
    List<Inbound> large = new ArrayList<>();
    connection
        .connection()
        .forEachActiveStream(stream -> {
          Inbound inbound = stream.getProperty(key);
          if (inbound != null && inbound.hasReserved) {
            large.add(inbound);
          }
          return true;
        });
    large.forEach(Inbound::checkProgress);
  }

  private record Data(ByteBuf bytes, int padding, boolean endOfStream) {}

  /** The request side of a stream. */
  private final class Inbound {
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final MemoryBudget.Reservation memory = budget.open(connection);
    private final MessageLengths lengths = new MessageLengths();

    /** Data that waits for memory. Only the first element has been scanned for message lengths. */
    private final Deque<Data> held = new ArrayDeque<>();

    /** Whether memory was reserved for this request. */
    private boolean hasReserved;

    private long receivedBytes;

    /** The length of the largest message that begins in the last scanned data; 0 if it needs no reservation. */
    private long largeMessageBytes;

    /** Whether the call has failed, so that its further data is dropped. */
    private boolean isRefused;

    /**
     * Whether this request may buffer a whole flow-control window while it waits for memory. False if too many others were
     * already waiting.
     */
    private boolean mayFillWindow;

    // The frames and bytes received since the stream last had no incomplete message, and none that
    // waited for memory.
    private long bufferedFrames;
    private long bufferedBytes;

    /** The received bytes at the last check; negative before the first check. */
    private long checkedBytes = -1;

    Inbound(ChannelHandlerContext ctx, Http2Stream stream) {
      this.ctx = ctx;
      this.stream = stream;
    }

    int receive(Data data) throws Http2Exception {
      countFrame(data);
      if (!isRefused && held.isEmpty() && isAdmitted(data)) {
        return forward(data);
      }
      if (isRefused) {
        return data.bytes().readableBytes() + data.padding();
      }
      data.bytes().retain();
      held.add(data);
      if (bufferedBytes > 2 * UNREAD_BYTES && !mayFillWindow) {
        refuse(Reason.TOO_MANY_LARGE_REQUESTS);
      }
      return 0;
    }

    private void countFrame(Data data) {
      if (held.isEmpty() && !lengths.isIncomplete()) {
        bufferedFrames = 0;
        bufferedBytes = 0;
      }
      bufferedBytes += data.bytes().readableBytes();
      if (++bufferedFrames > SMALL_FRAMES_MAX + bufferedBytes / FRAME_BYTES_MIN && !isRefused) {
        refuse(Reason.SLOW_REQUEST);
      }
    }

    private void refuse(Reason reason) {
      isRefused = true;
      ctx.executor().execute(() -> cancel(reason));
    }

    /**
     * Returns whether the client may send a large request. An authenticated connection always may; on any other, the call's
     * listener decides. If the stream has no call, its method is unknown, and gRPC has already answered it.
     */
    private boolean acceptsLargeInput() {
      CallTransport.Listener call = stream.getProperty(callKey);
      return !ClientSession.of(ctx.channel()).isAnonymous()
          || (call != null && call.acceptsLargeInput());
    }

    /** Lets the client send a whole reserved message at once, instead of one window in each round trip. */
    private void openWindow() throws Http2Exception {
      int bytes = (int) largeMessageBytes + MessageLengths.PREFIX_BYTES;
      if (bytes > ClientLimits.FLOW_CONTROL_WINDOW_BYTES) {
        Http2LocalFlowController flow = connection.decoder().flowController();
        flow.incrementWindowSize(stream, bytes); // Sends an update, because the window doubles.
        flow.incrementWindowSize(stream, -bytes); // Later updates restore only the usual size.
      }
    }

    private int forward(Data data) throws Http2Exception {
      openWindow();
      return grpc.onDataRead(ctx, stream.id(), data.bytes(), data.padding(), data.endOfStream());
    }

    /** Reserves the memory that the data needs. Returns false if the data must wait for memory. */
    private boolean isAdmitted(Data data) {
      receivedBytes += data.bytes().readableBytes();
      long message = lengths.scan(data.bytes());
      // Reserve nothing for a message that exceeds the size limit, because gRPC rejects it without
      // reading it.
      largeMessageBytes =
          message > UNCOUNTED_BYTES && message <= limits.messageBytesMax() ? message : 0;
      long needed = neededBytes(largeMessageBytes);
      if (needed == 0) {
        return true;
      }
      if (!acceptsLargeInput()) {
        isRefused = true;
        return false;
      }
      hasReserved = true;
      if (memory.tryExtend(needed)) {
        return true;
      }
      // Refuse the request if much earlier input is still unread. To wait for memory, it would have
      // to give up the reservation that covers this input.
      if (unreadBytes() > ClientLimits.FLOW_CONTROL_WINDOW_BYTES) {
        refuse(Reason.TOO_MANY_LARGE_REQUESTS);
        return false;
      }
      mayFillWindow = memory.mayWait(needed, limits.waitingRequestsMax());
      var _ = memory.exchange(needed).thenRun(() -> ctx.executor().execute(this::forwardHeld));
      return false;
    }

    /** Returns the memory to reserve: for a message of this length or for all unread data, whichever is more. */
    private long neededBytes(long message) {
      long unread = unreadBytes();
      return Math.max(COPIES * message, unread > 2 * UNREAD_BYTES ? unread : 0);
    }

    private int unreadBytes() {
      return connection.decoder().flowController().unconsumedBytes(stream);
    }

    private void forwardHeld() {
      boolean isScanned = true;
      for (Data next = held.peek(); next != null; next = held.peek()) {
        if (!isScanned && !isAdmitted(next)) {
          return;
        }
        isScanned = false;
        held.remove();
        try {
          int processed = forward(next);
          if (processed > 0) {
            connection.decoder().flowController().consumeBytes(stream, processed);
          }
        } catch (Http2Exception e) {
          connection.onError(ctx, false, e);
        } finally {
          next.bytes().release();
        }
      }
      ctx.flush(); // Sends the window updates.
    }

    /**
     * Cancels the call if the client sends a large request too slowly while others wait for memory. A request is
     * complete when the client has ended its side of the stream. Streaming calls don't end it, so their memory is
     * released when the service has answered.
     */
    void checkProgress() {
      if (!stream.state().remoteSideOpen()) {
        return;
      }
      if (isAnswered()) {
        hasReserved = false;
        checkedBytes = -1;
        memory.set(0);
        return;
      }
      boolean isSlow =
          checkedBytes >= 0 && held.isEmpty() && receivedBytes - checkedBytes < PROGRESS_BYTES_MIN;
      checkedBytes = receivedBytes;
      if (isSlow && budget.waiting() > 0) {
        cancel(Reason.SLOW_REQUEST);
      }
    }

    private boolean isAnswered() {
      return stream.isHeadersSent()
          && held.isEmpty()
          && !lengths.isIncomplete()
          && neededBytes(0) == 0;
    }

    private void cancel(Reason reason) {
      guard.cancel(ctx, stream, reason);
    }

    void close() {
      memory.close();
      held.forEach(data -> data.bytes().release());
      held.clear();
    }
  }
}
