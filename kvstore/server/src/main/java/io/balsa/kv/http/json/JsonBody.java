package io.balsa.kv.http.json;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Parses a sequence of JSON objects. Each object is one gRPC request and is parsed only when it is needed, to limit
 * memory use. Used by one thread at a time.
 */
public final class JsonBody {
  private static final String WHITESPACE = " \t\r\n";

  private final byte[] body;
  private final Message prototype;
  private final IntConsumer elementLimit;
  private int position;

  /**
   * @param body is overwritten
   * @param elementLimit receives the number of a request's array elements so far, and throws if they are too many
   */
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
      return Optional.of(parseObject());
    } catch (CharacterCodingException e) {
      throw invalid("a request must be encoded in UTF-8");
    } catch (IOException e) {
      throw invalid(firstLine(e));
    }
  }

  /** Parses the next object, or the rest of the body if the object is incomplete. */
  private Message parseObject() throws IOException {
    List<InputStream> pieces = new ArrayList<>();
    Map<Integer, ByteBuffer> longStrings = new HashMap<>();
    JsonFramer framer = new JsonFramer();
    int pieceStart = position;
    int stringStart = position;
    int strings = 0;
    for (boolean isComplete = false; position < body.length && !isComplete; position++) {
      boolean wasInString = framer.isInString();
      isComplete = framer.advance(body[position]);
      if (!wasInString && framer.isInString()) {
        stringStart = position + 1;
        strings++;
      } else if (wasInString
          && !framer.isInString()
          && position - stringStart > LongStrings.SHORT_BYTES_MAX) {
        longStrings.put(strings, LongStrings.unescape(body, stringStart, position));
        pieces.add(piece(pieceStart, stringStart));
        pieceStart = position;
      }
    }
    pieces.add(piece(pieceStart, framer.isInString() ? stringStart : position));
    Reader text =
        new InputStreamReader(
            new SequenceInputStream(Collections.enumeration(pieces)),
            StandardCharsets.UTF_8.newDecoder());
    return RequestParser.parse(text, longStrings, prototype, elementLimit);
  }

  private InputStream piece(int start, int end) {
    return new ByteArrayInputStream(body, start, end - start);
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
