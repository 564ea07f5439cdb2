package io.balsa.kv.server.grpc;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** An HTTP/2 client that sends single frames, also those that a well-behaved client never sends. Not thread-safe. */
final class RawHttp2Client implements AutoCloseable {
  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PING = 6;
  static final int GOAWAY = 7;
  static final int WINDOW_UPDATE = 8;

  static final int END_STREAM = 1;
  static final int END_HEADERS = 4;

  private final Socket socket;
  private final DataOutputStream out;
  private final DataInputStream in;

  record Frame(int type, int flags, int stream, byte[] payload) {
    /** The error code of a RST_STREAM frame. */
    int errorCode() {
      return payload[3];
    }
  }

  /** Connects and sends the connection preface with empty settings. */
  RawHttp2Client(InetSocketAddress server) throws IOException {
    socket = new Socket(server.getAddress(), server.getPort());
    socket.setSoTimeout(20_000);
    socket.setTcpNoDelay(true);
    out = new DataOutputStream(new java.io.BufferedOutputStream(socket.getOutputStream()));
    in = new DataInputStream(new java.io.BufferedInputStream(socket.getInputStream()));
    out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    send(SETTINGS, 0, 0, new byte[0]);
    flush();
  }

  void send(int type, int flags, int stream, byte[] payload) throws IOException {
    out.writeByte(payload.length >> 16);
    out.writeShort(payload.length);
    out.writeByte(type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
  }

  void flush() throws IOException {
    out.flush();
  }

  /** Starts a gRPC call without sending a request. */
  void startCall(int stream, String path) throws IOException {
    startRequest(stream, "POST", path, "application/grpc");
  }

  void startRequest(int stream, String method, String path, String contentType) throws IOException {
    ByteArrayOutputStream headers = new ByteArrayOutputStream();
    String[] fields = {
      ":method",
      method,
      ":scheme",
      "http",
      ":path",
      path,
      ":authority",
      "test",
      "content-type",
      contentType,
      "te",
      "trailers"
    };
    for (int i = 0; i < fields.length; i += 2) {
      headers.write(0); // A literal field that isn't added to the dynamic table.
      for (String text : new String[] {fields[i], fields[i + 1]}) {
        headers.write(text.length());
        headers.write(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    send(HEADERS, END_HEADERS, stream, headers.toByteArray());
  }

  /** Returns the next frame of a type and skips all others. */
  Frame next(int type) throws IOException {
    while (true) {
      int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
      int found = in.readUnsignedByte();
      int flags = in.readUnsignedByte();
      int stream = in.readInt();
      byte[] payload = in.readNBytes(length);
      if (found == type) {
        return new Frame(found, flags, stream, payload);
      }
    }
  }

  /** Returns the increment of a stream's next window update, and skips all other frames. Stream 0 is the connection. */
  int nextWindowUpdate(int stream) throws IOException {
    Frame update = next(WINDOW_UPDATE);
    return update.stream() == stream
        ? ByteBuffer.wrap(update.payload()).getInt()
        : nextWindowUpdate(stream);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
