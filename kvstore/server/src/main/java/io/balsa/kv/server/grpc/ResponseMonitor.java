package io.balsa.kv.server.grpc;

import io.balsa.kv.rpc.ClientRejections.Reason;
import io.balsa.kv.rpc.MemoryBudget;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;

/**
 * Cancels calls whose responses the client doesn't read, but only while memory for responses is scarce. Runs on the
 * connection's event loop.
 */
final class ResponseMonitor {
  /** A response has progressed if the client has accepted at least this much of it since the last check. */
  private static final int PROGRESS_BYTES_MIN = 64 << 10;

  /** The number of checks without progress after which a call is cancelled. */
  static final int STALLED_CHECKS_MAX = 3;

  private final CallGuard guard;
  private final Http2ConnectionHandler connection;
  private final MemoryBudget budget;
  private final Http2Connection.PropertyKey key;

  /** The progress of a response that the client hasn't read completely. */
  private static final class Progress {
    private long window;
    private long windowUpdates;
    private long sentBytes;
    private int stalledChecks;
  }

  ResponseMonitor(CallGuard guard, Http2ConnectionHandler connection, MemoryBudget budget) {
    this.guard = guard;
    this.connection = connection;
    this.budget = budget;
    this.key = connection.connection().newKey();
  }

  /** Records the progress of a response: a client sends window updates while it reads. */
  void onWindowUpdate(int streamId, int increment) {
    Http2Stream stream = connection.connection().stream(streamId);
    Progress progress = stream == null ? null : stream.getProperty(key);
    if (progress != null) {
      progress.windowUpdates += increment;
    }
  }

  void checkProgress(ChannelHandlerContext ctx) throws Http2Exception {
    if (!budget.isFull() && budget.waiting() == 0) {
      return;
    }
    Http2RemoteFlowController flow = connection.encoder().flowController();
    List<Http2Stream> unread = new ArrayList<>();
    connection
        .connection()
        .forEachActiveStream(stream -> {
          if (flow.hasFlowControlled(stream)) {
            unread.add(stream);
          } else {
            stream.removeProperty(key);
          }
          return true;
        });
    long sentByAll = measure(connection.connection().connectionStream()).sentBytes;
    boolean isBusy = sentByAll >= (long) PROGRESS_BYTES_MIN * unread.size();
    for (Http2Stream stream : unread) {
      if (isStalled(stream, isBusy)) {
        guard.cancel(ctx, stream, Reason.SLOW_RESPONSE);
      }
    }
  }

  /**
   * @param isBusy whether the client reads enough from the connection. Then the small responses of a watch may wait
   *     only for the large responses of other calls.
   */
  private boolean isStalled(Http2Stream stream, boolean isBusy) {
    Progress progress = measure(stream);
    boolean waitsForOthers = isBusy && progress.sentBytes > 0 && progress.window > 0;
    boolean hasProgress = progress.sentBytes >= PROGRESS_BYTES_MIN || waitsForOthers;
    progress.stalledChecks = hasProgress ? 0 : progress.stalledChecks + 1;
    return progress.stalledChecks >= STALLED_CHECKS_MAX;
  }

  /** Measures how much was sent since the last check. */
  private Progress measure(Http2Stream stream) {
    int window = connection.encoder().flowController().windowSize(stream);
    Progress progress = stream.getProperty(key);
    if (progress == null) {
      progress = new Progress();
      progress.window = window;
      stream.setProperty(key, progress);
    }
    // Sending reduces the window, and the client's updates increase it.
    progress.sentBytes = progress.window + progress.windowUpdates - window;
    progress.window = window;
    progress.windowUpdates = 0;
    return progress;
  }
}
