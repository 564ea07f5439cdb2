package io.balsa.kv.server.port;

import io.balsa.kv.rpc.ListPacer;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
  static final int UNPACED_BYTES = 2 << 20;

  /** Sending a piece takes a fraction of a millisecond, during which other calls may have to wait. */
  private static final int PIECE_BYTES = 256 << 10;

  private final Http2ConnectionHandler handler;
  private final ListPacer pacer;
  private final Http2Connection.PropertyKey exemptKey;

  /** The open streams that have had a large part. */
  private final Map<Http2Stream, LongResponse> responses = new HashMap<>();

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
                if (!controller.responses.isEmpty()) {
                  controller.responses.remove(stream);
                }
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

    private boolean awaitsPiece;

    LongResponse(Http2Stream stream) {
      this.stream = stream;
    }

    void onPart(int partBytes) {
      bytes += partBytes;
      if (!isPaced && bytes > UNPACED_BYTES && !pacer.trySendUnpaced(partBytes)) {
        isPaced = true;
        long unused = pacer.reserve(UNPACED_BYTES); // The rest waits longer instead.
        pass(-Math.max(0, delegate.windowSize(stream)));
      }
    }

    /** Passes the next piece of the window to Netty, now or later, if Netty is about to need it. */
    void requestPiece() {
      if (awaitsPiece
          || withheld == 0
          || !delegate.hasFlowControlled(stream)
          || delegate.windowSize(stream) >= PIECE_BYTES) {
        return;
      }
      int piece = (int) Math.min(withheld, PIECE_BYTES);
      long waitNanos = pacer.trySendUnpaced(piece) ? 0 : pacer.reserve(piece);
      awaitsPiece = true;
      var unused =
          channelHandlerContext()
              .executor()
              .schedule(() -> sendPiece(piece), waitNanos, TimeUnit.NANOSECONDS);
    }

    private void sendPiece(int piece) {
      awaitsPiece = false;
      if (responses.containsKey(stream)) {
        pass(piece);
        handler.flush(channelHandlerContext());
      }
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

  private void requestPieces() {
    if (!responses.isEmpty()) {
      List.copyOf(responses.values()).forEach(LongResponse::requestPiece);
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
    requestPieces();
  }

  @Override
  public void channelWritabilityChanged() throws Http2Exception {
    delegate.channelWritabilityChanged();
    requestPieces();
  }
}
