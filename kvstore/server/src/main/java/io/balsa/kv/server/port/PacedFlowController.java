package io.balsa.kv.server.port;

import io.balsa.kv.rpc.ListPacer;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends long responses as slowly as the {@link ListPacer} requires. It withholds the client's flow-control window of such a
 * stream from Netty's controller, and passes it on in small pieces. Other streams of the connection aren't affected. Runs on
 * the connection's event loop.
 */
final class PacedFlowController extends ForwardingFlowController {
  /** Smaller parts of a response aren't counted. */
  private static final int PART_BYTES_MIN = 128 << 10;

  /** Shorter responses are never delayed. With the default limits, this includes all reads of single keys. */
  private static final int UNPACED_BYTES = 2 << 20;

  /** Sending a piece takes a fraction of a millisecond, during which other calls may have to wait. */
  private static final int PIECE_BYTES = 256 << 10;

  private final Http2ConnectionHandler handler;
  private final ListPacer pacer;
  private final Http2Connection.PropertyKey exemptKey;

  /** The open streams that have had a large part, in the order in which they receive pieces. */
  private final Map<Http2Stream, LongResponse> responses = new LinkedHashMap<>();

  /** A connection waits for one piece at a time, so that all connections receive the same bandwidth. */
  private @Nullable Piece awaited;

  /** A part of a stream's window that Netty receives when the timer expires. */
  private record Piece(LongResponse response, int bytes, Future<?> timer) {}

  private PacedFlowController(Http2ConnectionHandler handler, ListPacer pacer) {
    super(handler.connection().remote().flowController());
    this.handler = handler;
    this.pacer = pacer;
    this.exemptKey = handler.connection().newKey();
  }

  static PacedFlowController install(Http2ConnectionHandler handler, ListPacer pacer) {
    PacedFlowController controller = new PacedFlowController(handler, pacer);
    handler.connection().remote().flowController(controller);
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                controller.onClosed(stream);
              }
            });
    return controller;
  }

  /** Never paces this stream. */
  void exempt(Http2Stream stream) {
    stream.setProperty(exemptKey, true);
  }

  private final class LongResponse {
    private final Http2Stream stream;
    private long bytes;
    private boolean isPaced;

    /** The part of the client's window that Netty doesn't know. */
    private long withheld;

    LongResponse(Http2Stream stream) {
      this.stream = stream;
    }

    void onPart(int partBytes) {
      bytes += partBytes;
      if (!isPaced && bytes > UNPACED_BYTES && !pacer.trySendUnpaced(partBytes)) {
        isPaced = true;
        pass(-Math.max(0, delegate.windowSize(stream)));
      }
    }

    boolean needsPiece() {
      return withheld > 0
          && delegate.hasFlowControlled(stream)
          && delegate.windowSize(stream) < PIECE_BYTES;
    }

    private void pass(int window) {
      withheld -= window;
      try {
        delegate.incrementWindowSize(stream, window);
      } catch (Http2Exception e) {
        handler.onError(channelHandlerContext(), true, e);
      }
    }
  }

  private @Nullable LongResponse responseOf(Http2Stream stream) {
    return responses.isEmpty() ? null : responses.get(stream);
  }

  /** Whether the stream waits for the pacer, and not for its client. */
  boolean isHeldBack(Http2Stream stream) {
    LongResponse response = responseOf(stream);
    return response != null && response.needsPiece();
  }

  private void requestNextPiece() {
    if (awaited == null && !responses.isEmpty()) {
      responses.values().stream()
          .filter(LongResponse::needsPiece)
          .findFirst()
          .ifPresent(this::requestPiece);
    }
  }

  private void requestPiece(LongResponse response) {
    responses.remove(response.stream);
    responses.put(response.stream, response);
    int bytes = (int) Math.min(response.withheld, PIECE_BYTES);
    long waitNanos = pacer.trySendUnpaced(bytes) ? 0 : pacer.reserve(bytes);
    Runnable send =
        () -> {
          awaited = null;
          response.pass(bytes);
          handler.flush(channelHandlerContext());
        };
    Future<?> timer =
        channelHandlerContext().executor().schedule(send, waitNanos, TimeUnit.NANOSECONDS);
    awaited = new Piece(response, bytes, timer);
  }

  /** A cancelled call must neither delay others nor keep its response in memory through the timer. */
  private void onClosed(Http2Stream stream) {
    LongResponse closed = responses.isEmpty() ? null : responses.remove(stream);
    Piece piece = awaited;
    if (piece != null && piece.response == closed) {
      awaited = null;
      piece.timer.cancel(false);
      pacer.release(piece.bytes);
      requestNextPiece();
    }
  }

  @Override
  public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
    if (payload.size() >= PART_BYTES_MIN && stream.getProperty(exemptKey) == null) {
      responses.computeIfAbsent(stream, LongResponse::new).onPart(payload.size());
    }
    delegate.addFlowControlled(stream, payload);
  }

  @Override
  public void incrementWindowSize(Http2Stream stream, int delta) throws Http2Exception {
    LongResponse response = responseOf(stream);
    if (response != null && response.isPaced) {
      response.withheld += delta;
    } else {
      delegate.incrementWindowSize(stream, delta);
    }
  }

  @Override
  public int windowSize(Http2Stream stream) {
    LongResponse response = responseOf(stream);
    long withheld = response == null ? 0 : response.withheld;
    return (int) Math.min(Integer.MAX_VALUE, delegate.windowSize(stream) + withheld);
  }

  /** Called by each flush, which follows all new data and all window updates. */
  @Override
  public void writePendingBytes() throws Http2Exception {
    delegate.writePendingBytes();
    requestNextPiece();
  }

  @Override
  public void channelWritabilityChanged() throws Http2Exception {
    delegate.channelWritabilityChanged();
    requestNextPiece();
  }
}
