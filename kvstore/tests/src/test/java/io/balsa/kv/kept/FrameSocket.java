package io.balsa.kv.kept;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.transport.netty.wire.Frame;
import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.FrameLayout;
import io.balsa.raft.transport.netty.wire.FrameType;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;

/** A connection that exchanges the encoded frames of the transport. */
record FrameSocket(Socket socket) implements Closeable {
  /** What a test does with an accepted connection. */
  interface Handler {
    void serve(FrameSocket connection) throws IOException;
  }

  static FrameSocket to(InetSocketAddress address) throws IOException {
    return new FrameSocket(new Socket(address.getAddress(), address.getPort()));
  }

  /** Listens on a loopback port, with a thread for each connection. */
  static ServerSocket listen(Handler handler) throws IOException {
    ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    acceptNext(listener, handler);
    return listener;
  }

  private static void acceptNext(ServerSocket listener, Handler handler) {
    Runnable task =
        () -> {
          try (FrameSocket connection = new FrameSocket(listener.accept())) {
            acceptNext(listener, handler);
            handler.serve(connection);
          } catch (IOException closed) {
            return; // The listener or the connection has ended.
          }
        };
    Thread thread = new Thread(task, "kept-frames");
    thread.setDaemon(true);
    thread.start();
  }

  static FrameType typeOf(Bytes frame) {
    EmbeddedChannel channel = new EmbeddedChannel(new FrameDecoder(frame.size()));
    channel.writeInbound(Unpooled.wrappedBuffer(frame.toByteArray()));
    return channel.<Frame>readInbound().type();
  }

  /** Returns the next frame that isn't a ping. */
  Bytes read() throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int bodyBytes = in.readInt();
    byte[] frame =
        ByteBuffer.allocate(FrameLayout.HEADER_BYTES + bodyBytes).putInt(bodyBytes).array();
    in.readFully(frame, Integer.BYTES, frame.length - Integer.BYTES);
    return typeOf(Bytes.wrap(frame)) == FrameType.PING ? read() : Bytes.wrap(frame);
  }

  void write(Bytes frame) throws IOException {
    socket.getOutputStream().write(frame.toByteArray());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
