package io.balsa.kv.http.json;

/** Finds the boundaries in a sequence of JSON objects, without validating them. Used by one thread at a time. */
public final class JsonFramer {
  private int depth;
  private boolean isInString;
  private boolean isEscaped;

  /** Consumes the next byte of the sequence. Returns whether no object is open after it. */
  public boolean advance(byte next) {
    if (isInString) {
      isInString = isEscaped || next != '"';
      isEscaped = !isEscaped && next == '\\';
    } else if (next == '{') {
      depth++;
    } else if (depth > 0 && next == '}') {
      depth--;
    } else if (depth > 0 && next == '"') {
      isInString = true;
    }
    return depth == 0;
  }

  boolean isInString() {
    return isInString;
  }
}
