package io.balsa.kv.http.json;

import com.google.protobuf.Message;
import com.google.protobuf.StringValue;
import com.google.protobuf.util.JsonFormat;
import io.balsa.kv.rpc.CallStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * Formats responses and errors as JSON: protobuf's standard mapping with etcd's field names and without unset fields.
 * Stateless. The caller releases the returned buffers.
 */
public final class JsonResponses {
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  private static final int ERROR_BYTES = 256;

  private JsonResponses() {}

  public static ByteBuf single(Message response, ByteBufAllocator alloc) {
    return print(alloc, sizeOf(response), out -> PRINTER.appendTo(response, out));
  }

  /** Formats one response of a stream as an object on its own line. */
  public static ByteBuf ofStream(Message response, ByteBufAllocator alloc) {
    return print(
        alloc,
        sizeOf(response),
        out -> {
          out.append("{\"result\":");
          PRINTER.appendTo(response, out);
          out.append("}\n");
        });
  }

  /** Formats the error of a call with a single response. */
  public static ByteBuf failure(CallStatus status, ByteBufAllocator alloc) {
    return print(
        alloc,
        ERROR_BYTES,
        out -> {
          out.append('{');
          printStatus(status, out);
          out.append('}');
        });
  }

  /** Formats the error that ends a stream. This error is the last line of the response. */
  public static ByteBuf failureOfStream(CallStatus status, ByteBufAllocator alloc) {
    return print(
        alloc,
        ERROR_BYTES,
        out -> {
          out.append("{\"error\":{");
          printStatus(status, out);
          out.append("}}\n");
        });
  }

  private static void printStatus(CallStatus status, Writer out) throws IOException {
    out.append("\"code\":").append(Integer.toString(status.code().number()));
    out.append(",\"message\":");
    PRINTER.appendTo(StringValue.of(status.text()), out);
  }

  public static HttpResponseStatus httpStatus(CallStatus status) {
    return switch (status.code()) {
      case OK -> HttpResponseStatus.OK;
      case CANCELLED -> HttpResponseStatus.valueOf(499, "Client Closed Request");
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpResponseStatus.BAD_REQUEST;
      case DEADLINE_EXCEEDED -> HttpResponseStatus.GATEWAY_TIMEOUT;
      case NOT_FOUND -> HttpResponseStatus.NOT_FOUND;
      case ALREADY_EXISTS, ABORTED -> HttpResponseStatus.CONFLICT;
      case PERMISSION_DENIED -> HttpResponseStatus.FORBIDDEN;
      case UNAUTHENTICATED -> HttpResponseStatus.UNAUTHORIZED;
      case RESOURCE_EXHAUSTED -> HttpResponseStatus.TOO_MANY_REQUESTS;
      case UNIMPLEMENTED -> HttpResponseStatus.NOT_IMPLEMENTED;
      case UNAVAILABLE -> HttpResponseStatus.SERVICE_UNAVAILABLE;
      case UNKNOWN, INTERNAL, DATA_LOSS -> HttpResponseStatus.INTERNAL_SERVER_ERROR;
    };
  }

  @FunctionalInterface
  private interface Print {
    void to(Writer out) throws IOException;
  }

  /** Estimates the size of the JSON text. Base64 adds a third to keys and values. */
  private static int sizeOf(Message message) {
    long bytes = ERROR_BYTES + message.getSerializedSize() * 11L / 8;
    return (int) Math.min(bytes, Integer.MAX_VALUE / 2);
  }

  /** Writes directly to a buffer of the expected size. Growing a buffer would temporarily need twice as much memory. */
  private static ByteBuf print(ByteBufAllocator alloc, int bytes, Print print) {
    ByteBuf buffer = alloc.buffer(bytes);
    boolean isComplete = false;
    try (Writer out =
        new OutputStreamWriter(new ByteBufOutputStream(buffer), StandardCharsets.UTF_8)) {
      print.to(out);
      out.flush();
      isComplete = true;
      return buffer;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      if (!isComplete) {
        buffer.release();
      }
    }
  }
}
