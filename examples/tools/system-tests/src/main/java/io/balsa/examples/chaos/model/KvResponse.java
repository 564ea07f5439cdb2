package io.balsa.examples.chaos.model;

import java.util.List;

/** The response to a request. {@code succeeded} is true if all conditions held, or if there were none. Immutable. */
public record KvResponse(boolean succeeded, long revision, List<KvResult> results) {
  public KvResponse {
    results = List.copyOf(results);
  }
}
