package io.balsa.raft.transport.netty;

import io.balsa.raft.transport.netty.wire.FrameDecoder;
import io.balsa.raft.transport.netty.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Tells HTTP from frames by the first byte of an inbound connection, which is 0 in a frame. Passes on the first request,
 * or removes itself. Runs on the channel's event loop.
 */
final class HttpDetector extends ByteToMessageDecoder {
  private static final int HEAD_BYTES_MAX = 8 << 10;

  record Request(String method, String target, Map<String, String> headers) {}

  private boolean isDone;

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws WireFormatException {
    if (isDone) {
      in.skipBytes(in.readableBytes());
      return;
    }
    byte first = in.getByte(in.readerIndex());
    if (first < 'A' || first > 'Z') {
      context.pipeline().remove(this);
      return;
    }
    int length = Math.min(in.readableBytes(), HEAD_BYTES_MAX);
    String head = in.toString(in.readerIndex(), length, StandardCharsets.ISO_8859_1);
    boolean isComplete = head.contains("\n\r\n") || head.contains("\n\n");
    isDone = isComplete || length == HEAD_BYTES_MAX;
    if (isDone) {
      in.skipBytes(in.readableBytes());
      String[] words = head.split(" ", 3);
      if (!isComplete || words.length < 3 || !words[2].startsWith("HTTP/1.")) {
        throw new WireFormatException("it sent neither a handshake nor a short HTTP/1 request");
      }
      context.pipeline().remove(FrameDecoder.class);
      out.add(new Request(words[0], words[1], headersIn(head)));
    }
  }

  private static Map<String, String> headersIn(String head) {
    return head.lines()
        .skip(1)
        .takeWhile(line -> !line.isEmpty())
        .map(line -> line.split(":", 2))
        .filter(parts -> parts.length == 2)
        .collect(
            Collectors.toMap(
                parts -> parts[0].toLowerCase(Locale.ROOT),
                parts -> parts[1].strip(),
                (first, last) -> last));
  }
}
