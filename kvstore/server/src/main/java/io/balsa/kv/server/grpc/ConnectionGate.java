package io.balsa.kv.server.grpc;

import io.balsa.kv.api.ApiServices;
import io.balsa.kv.call.Fitness.State;
import io.balsa.kv.http.ClientSession;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;

/**
 * Keeps a member that isn't fit to serve out of the rotation of gRPC clients. Such a client uses a connection from the
 * server's SETTINGS frame until its GOAWAY frame, whatever errors the calls return. The member therefore sends GOAWAY on
 * its connections, and withholds its settings on new ones. Thread-safe.
 */
public final class ConnectionGate {
  /**
   * How long a new connection is left unanswered while the member can't serve; as long as gRPC clients wait. A waiting client is
   * served as soon as the member recovers, whereas a rejected one backs off.
   */
  private static final Duration HOLD = Duration.ofSeconds(20);

  /**
   * How long a new connection is left unanswered if the disk is full or the connection limit is reached. That rarely ends soon,
   * and a client that tries its endpoints one by one should reach the next.
   */
  private static final Duration SHORT_HOLD = Duration.ofSeconds(1);

  /** The most bytes that a client sends while it waits for the server's HTTP/2 settings. One that sends more isn't waiting. */
  private static final int HELD_BYTES_MAX = 512;

  private final Map<Channel, Runnable> connections = new ConcurrentHashMap<>();
  private volatile State state = State.FIT;

  /** Opens or closes the gate for gRPC clients. Must be called whenever the member's ability to serve changes. */
  public void onChange(State next) {
    state = next;
    connections.forEach((connection, listener) -> {
      try {
        connection.eventLoop().execute(listener);
      } catch (RejectedExecutionException portIsClosed) {
        connections.remove(connection);
      }
    });
  }

  /**
   * Runs the listener on the connection's event loop whenever the member's ability to serve changes, until the connection is
   * closed.
   */
  void add(Channel connection, Runnable listener) {
    connections.put(connection, listener);
    connection.closeFuture().addListener(closed -> connections.remove(connection));
  }

  /**
   * Returns whether the connection may be served: the member is fit, and the connection isn't one of those beyond the limit,
   * which are only for probes.
   */
  boolean isOpen(Channel connection) {
    return state == State.FIT && !ClientSession.of(connection).isSpare();
  }

  /** Returns how long a connection may wait for the gate before it is closed. */
  Duration holdTime(Channel connection) {
    return state == State.DISK_FULL || ClientSession.of(connection).isSpare() ? SHORT_HOLD : HOLD;
  }

  /**
   * Returns whether a client passes the closed gate, so that it can learn what is wrong. Probes, browsers and other HTTP clients
   * do, because they send a request without waiting for the settings. Balsa's own client does too, except on a connection beyond
   * the connection limit, where it couldn't tell that its refused write had no effect.
   *
   * @param frames the bytes that have followed the client's preface so far; consumed by this method
   */
  static boolean isExempt(ByteBuf frames, boolean isSpare) {
    if (frames.readableBytes() > HELD_BYTES_MAX) {
      return true;
    }
    while (frames.isReadable(Http2CodecUtil.FRAME_HEADER_LENGTH)) {
      ByteBuf header = frames.readSlice(Http2CodecUtil.FRAME_HEADER_LENGTH);
      ByteBuf payload =
          frames.readSlice(Math.min(header.readUnsignedMedium(), frames.readableBytes()));
      byte type = header.readByte();
      if (type == Http2FrameTypes.HEADERS
          || (type == Http2FrameTypes.SETTINGS && !isSpare && announcesFailover(payload))) {
        return true;
      }
    }
    return false;
  }

  private static boolean announcesFailover(ByteBuf settings) {
    while (settings.isReadable(Http2CodecUtil.SETTING_ENTRY_LENGTH)) {
      char id = settings.readChar();
      int value = settings.readInt();
      if (id == Http2CodecUtil.SETTINGS_MAX_HEADER_LIST_SIZE
          && value == ApiServices.FAILOVER_HEADER_LIMIT) {
        return true;
      }
    }
    return false;
  }
}
