package io.balsa.kv.http;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.MalformedJsonException;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Parses the body of an HTTP request, which is a sequence of JSON objects. Each object is one gRPC request and is
 * parsed only when it is needed, to limit memory use. Used by one thread at a time.
 */
final class JsonBody {
  private static final JsonFormat.Parser PARSER = JsonFormat.parser().ignoringUnknownFields();

  private final byte[] body;
  private final Message prototype;
  private int position;

  JsonBody(byte[] body, Message prototype) {
    this.body = body;
    this.prototype = prototype;
    skipWhitespace();
  }

  /** Returns the next request, or nothing at the end of the body. */
  Optional<Message> next() throws InvalidProtocolBufferException {
    if (position >= body.length) {
      return Optional.empty();
    }
    int start = position;
    position = endOfObject();
    Message.Builder request = prototype.newBuilderForType();
    try {
      if (body[start] < 0) {
        throw new MalformedJsonException("a byte order mark or another character before the value");
      }
      requireStrictJson(text(start, position));
      PARSER.merge(text(start, position), request);
    } catch (MalformedJsonException | EOFException | IllegalStateException e) {
      throw new InvalidProtocolBufferException("invalid JSON: " + firstLine(e));
    } catch (InvalidProtocolBufferException e) {
      throw e;
    } catch (IOException e) {
      throw new AssertionError("can't read from an array", e);
    }
    skipWhitespace();
    return Optional.of(request.build());
  }

  /** Returns the message without the advice that Gson adds for programmers. */
  private static String firstLine(Exception failure) {
    String line = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    return line.replaceFirst(
        "^Use JsonReader\\S* to accept malformed JSON", "unexpected character");
  }

  private Reader text(int from, int to) {
    return new InputStreamReader(
        new ByteArrayInputStream(body, from, to - from), StandardCharsets.UTF_8);
  }

  /**
   * Rejects what RFC 8259 doesn't allow, such as comments, single quotes and unquoted names, and fields that occur
   * twice. Protobuf's parser accepts them and has no strict mode. It reads only text, so each request is parsed twice.
   */
  private static void requireStrictJson(Reader text) throws IOException {
    JsonReader json = new JsonReader(text);
    json.setStrictness(Strictness.STRICT);
    Deque<Set<String>> names = new ArrayDeque<>();
    do {
      switch (json.peek()) {
        case BEGIN_OBJECT -> {
          json.beginObject();
          names.push(new HashSet<>());
        }
        case BEGIN_ARRAY -> {
          json.beginArray();
          names.push(Set.of());
        }
        case END_OBJECT -> {
          json.endObject();
          names.pop();
        }
        case END_ARRAY -> {
          json.endArray();
          names.pop();
        }
        case NAME -> {
          String name = json.nextName();
          if (!names.element().add(name)) {
            throw new MalformedJsonException("duplicate field \"" + name + "\"");
          }
        }
        case STRING, NUMBER -> {
          var unused = json.nextString();
        }
        case BOOLEAN -> {
          var unused = json.nextBoolean();
        }
        case NULL -> json.nextNull();
        case END_DOCUMENT -> throw new EOFException("unexpected end");
      }
    } while (!names.isEmpty());
  }

  private void skipWhitespace() {
    while (position < body.length && body[position] <= ' ' && body[position] >= 0) {
      position++;
    }
  }

  /** Returns the end of the current object, or the end of the body if the object is incomplete. */
  private int endOfObject() {
    boolean inString = false;
    int depth = 0;
    for (int i = position; i < body.length; i++) {
      byte b = body[i];
      if (inString) {
        if (b == '\\') {
          i++;
        } else if (b == '"') {
          inString = false;
        }
      } else if (b == '"') {
        inString = true;
      } else if (b == '{' || b == '[') {
        depth++;
      } else if (b == '}' || b == ']') {
        depth--;
        if (depth <= 0) {
          return i + 1;
        }
      }
    }
    return body.length;
  }
}
