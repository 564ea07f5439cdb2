package io.balsa.kv.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpObject;

/**
 * Reports a bad request if a connection begins with a control character, as TLS does. A decoder that accepts bare line
 * feeds also skips these characters, and the client would wait for a timeout. Runs on the connection's event loop.
 */
final class BinaryInputCheck extends ChannelInboundHandlerAdapter {
  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf bytes && bytes.isReadable()) {
      byte first = bytes.getByte(bytes.readerIndex());
      ctx.pipeline().remove(this);
      if (first < ' ' && first != '\r' && first != '\n') {
        bytes.release();
        HttpObject invalid = new DefaultLastHttpContent();
        invalid.setDecoderResult(DecoderResult.failure(new DecoderException("not HTTP")));
        ctx.fireChannelRead(invalid);
        return;
      }
    }
    ctx.fireChannelRead(message);
  }
}
