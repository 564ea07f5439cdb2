package io.balsa.kv.differential;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.Locale;

/**
 * An HTTP/1.1 connection that reads a response while its request is open, which the JDK's clients can't do. One thread may
 * write while another one reads.
 */
final class HttpSocket implements AutoCloseable {
  private final Socket socket;
  private final InputStream in;

  /** The Content-Length of the current response; negative for a chunked response. */
  private int contentLength;

  /** @param timeoutSeconds the limit for each read; 0 for none */
  HttpSocket(int port, int timeoutSeconds) {
    try {
      socket = new Socket("127.0.0.1", port);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(timeoutSeconds * 1000);
      in = new BufferedInputStream(socket.getInputStream());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void beginPost(String target, String headers) {
    write(
        ("POST " + target + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n\r\n")
            .getBytes(UTF_8));
  }

  void writeChunk(byte[] bytes) {
    write((Integer.toHexString(bytes.length) + "\r\n").getBytes(UTF_8));
    write(bytes);
    write("\r\n".getBytes(UTF_8));
  }

  void write(byte[] bytes) {
    try {
      socket.getOutputStream().write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads the head of a response, and returns its status. */
  int readHead() throws IOException {
    int status = Integer.parseInt(line().split(" ", 3)[1]);
    contentLength = -1;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
        contentLength = Integer.parseInt(header.split(":", 2)[1].strip());
      }
    }
    return status == 100 ? readHead() : status;
  }

  /** Reads the body up to its end, or up to a chunk that ends a line. */
  String readMessage() throws IOException {
    if (contentLength >= 0) {
      return new String(in.readNBytes(contentLength), UTF_8);
    }
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    byte[] chunk;
    do {
      chunk = in.readNBytes(Integer.parseInt(line(), 16));
      in.skipNBytes(2);
      message.write(chunk);
    } while (chunk.length > 0 && chunk[chunk.length - 1] != '\n');
    return message.toString(UTF_8);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the server has closed the connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
