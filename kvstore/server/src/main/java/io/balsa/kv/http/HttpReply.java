package io.balsa.kv.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;

/** A complete HTTP response. The body's buffer is released when the response is sent. */
public record HttpReply(HttpResponseStatus status, String contentType, ByteBuf body) {
  public static final String JSON = "application/json";
  private static final String TEXT = "text/plain; charset=utf-8";

  public static HttpReply json(HttpResponseStatus status, String body) {
    return new HttpReply(status, JSON, Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
  }

  public static HttpReply text(HttpResponseStatus status, String body) {
    return new HttpReply(status, TEXT, Unpooled.copiedBuffer(body, StandardCharsets.UTF_8));
  }
}
