package io.balsa.kv.http;

import com.google.common.base.Splitter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Interprets the target of a request line as etcd does. Stateless. */
final class RequestTarget {
  private static final Pattern ORIGIN =
      Pattern.compile("[a-zA-Z][a-zA-Z0-9+.-]*://(?:[^/?]*@)?([^/?]*)/?");
  private static final Pattern INVALID_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");
  private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

  private RequestTarget() {}

  /** Reduces an absolute URL to its path and query. Its host replaces the Host header (RFC 9112 §3.2.2). */
  static void toOriginForm(HttpRequest request) {
    Matcher origin = ORIGIN.matcher(request.uri());
    if (origin.lookingAt()) {
      request.headers().set(HttpHeaderNames.HOST, origin.group(1));
      request.setUri("/" + request.uri().substring(origin.end()));
    }
  }

  /** @throws IllegalArgumentException if the target contains a control character, or its path an invalid escape sequence */
  static String path(String target) {
    if (CONTROL.matcher(target).find()) {
      throw new IllegalArgumentException("the target contains a control character");
    }
    return new QueryStringDecoder(target).path();
  }

  /** Returns the parameters of the query, in which an invalid escape sequence stands for itself. */
  static Map<String, List<String>> parameters(String target) {
    return new QueryStringDecoder(INVALID_ESCAPE.matcher(target).replaceAll("%25")).parameters();
  }

  /** Removes repeated slashes and dot segments, which result from appending a path to a URL. */
  static String normalize(String target) {
    int query = target.indexOf('?');
    String path = query < 0 ? target : target.substring(0, query);
    if (!path.startsWith("/")) {
      return target;
    }
    StringBuilder normal = new StringBuilder();
    for (String segment : Splitter.on('/').omitEmptyStrings().split(path)) {
      if (segment.equals("..")) {
        normal.setLength(Math.max(0, normal.lastIndexOf("/")));
      } else if (!segment.equals(".")) {
        // Browsers take a backslash for a slash, and would follow "/\host" to another server.
        normal.append('/').append(segment.replace("\\", "%5C"));
      }
    }
    if (normal.isEmpty() || path.endsWith("/")) {
      normal.append('/');
    }
    return normal + target.substring(path.length());
  }
}
