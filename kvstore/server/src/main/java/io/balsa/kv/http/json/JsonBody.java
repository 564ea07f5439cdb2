package io.balsa.kv.http.json;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Parses a sequence of JSON objects. Each object is one gRPC request and is parsed only when it is needed, to limit
 * memory use. Used by one thread at a time.
 */
public final class JsonBody {
  private static final String WHITESPACE = " \t\r\n";

  /** The limit for strings that aren't ASCII, because one wide character doubles the memory of the whole string. */
  private static final int TEXT_BYTES_MAX = 64 << 10;

  private final byte[] body;
  private final Message prototype;
  private final IntConsumer elementLimit;
  private int position;

  /** @param elementLimit receives the number of a request's array elements so far, and throws if they are too many */
  public JsonBody(byte[] body, Message prototype, IntConsumer elementLimit) {
    this.elementLimit = elementLimit;
    this.body = body;
    this.prototype = prototype;
  }

  /**
   * Returns the next request, or nothing at the end of the body.
   *
   * @throws InvalidProtocolBufferException with a message for the client
   */
  public Optional<Message> next() throws InvalidProtocolBufferException {
    while (position < body.length && WHITESPACE.indexOf(body[position]) >= 0) {
      position++;
    }
    if (position == body.length) {
      return Optional.empty();
    }
    if (body[position] != '{') {
      throw invalid("a request must begin with {");
    }
    try {
      return Optional.of(RequestParser.parse(nextObject(), prototype, elementLimit));
    } catch (CharacterCodingException e) {
      throw invalid("a request must be encoded in UTF-8");
    } catch (IOException e) {
      throw invalid(firstLine(e));
    }
  }

  /** Returns the next object, or the rest of the body if the object is incomplete. */
  private Reader nextObject() throws IOException {
    int start = position;
    JsonFramer framer = new JsonFramer();
    boolean isComplete = false;
    int stringStart = start;
    int stringBytes = 0;
    while (position < body.length && !isComplete) {
      boolean wasInString = framer.isInString();
      isComplete = framer.advance(body[position++]);
      if (wasInString) {
        stringBytes = position - stringStart;
      } else if (framer.isInString()) {
        checkText(stringStart, stringBytes);
        stringStart = position;
        stringBytes = 0;
      }
    }
    checkText(stringStart, stringBytes);
    return new InputStreamReader(
        new ByteArrayInputStream(body, start, position - start),
        StandardCharsets.UTF_8.newDecoder());
  }

  private void checkText(int start, int bytes) throws IOException {
    for (int i = start + 3; bytes > TEXT_BYTES_MAX && i < start + bytes; i++) {
      boolean isEscape = body[i - 3] == '\\' && body[i - 2] == 'u';
      if ((body[i - 3] | body[i]) < 0 || (isEscape && (body[i - 1] != '0' || body[i] != '0'))) {
        throw new IOException("a string of more than 64 KiB must be ASCII");
      }
    }
  }

  private static InvalidProtocolBufferException invalid(String reason) {
    return new InvalidProtocolBufferException("invalid JSON: " + reason);
  }

  /** Returns the message without the advice that Gson adds for programmers. */
  private static String firstLine(Exception failure) {
    String line = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    return line.replaceFirst(
        "^Use JsonReader\\S* to accept malformed JSON", "unexpected character");
  }
}
