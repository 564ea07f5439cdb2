package io.balsa.raft.protocol.read;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Reads for which a follower needs a read index from its leader. Waiting reads share one request, which has the id of
 * the newest read. The request is repeated until a response arrives. Any response is valid for all of these reads,
 * because the leader computes the response after the reads began.
 */
public final class ForwardedReads {
  private static final class Request {
    final List<Long> readIds;
    long retryAt;

    Request(List<Long> readIds, long retryAt) {
      this.readIds = readIds;
      this.retryAt = retryAt;
    }
  }

  /** The maximum number of requests in flight. Further reads wait and share the next request. */
  private static final int REQUESTS_MAX = 4;

  private final long retryNanos;
  private final TreeMap<Long, Request> requests = new TreeMap<>();
  private List<Long> waiting = new ArrayList<>();

  public ForwardedReads(long retryNanos) {
    this.retryNanos = retryNanos;
  }

  public void add(long readId) {
    waiting.add(readId);
  }

  public boolean isEmpty() {
    return waiting.isEmpty() && requests.isEmpty();
  }

  /** Returns the id of a new request to send, if reads are waiting. */
  public OptionalLong openRequest(long now) {
    if (waiting.isEmpty() || requests.size() >= REQUESTS_MAX) {
      return OptionalLong.empty();
    }
    long requestId = waiting.get(waiting.size() - 1);
    requests.put(requestId, new Request(waiting, now + retryNanos));
    waiting = new ArrayList<>();
    return OptionalLong.of(requestId);
  }

  /** Returns the requests that must be sent again because no response has arrived in time. */
  public List<Long> takeOverdue(long now) {
    List<Long> overdue = new ArrayList<>();
    for (Map.Entry<Long, Request> entry : requests.entrySet()) {
      if (now - entry.getValue().retryAt >= 0) {
        entry.getValue().retryAt = now + retryNanos;
        overdue.add(entry.getKey());
      }
    }
    return overdue;
  }

  /** Returns when {@link #takeOverdue} must be called next. */
  public OptionalLong nextDeadline() {
    if (requests.isEmpty()) {
      return OptionalLong.empty(); // the common case, checked after every input
    }
    return requests.values().stream().mapToLong(request -> request.retryAt).min();
  }

  /** Removes a request and returns its reads; empty if an earlier response has already removed the request. */
  public Collection<Long> complete(long requestId) {
    Request request = requests.remove(requestId);
    return request == null ? List.of() : request.readIds;
  }

  public List<Long> takeAll() {
    List<Long> all = new ArrayList<>();
    requests.values().forEach(request -> all.addAll(request.readIds));
    all.addAll(waiting);
    requests.clear();
    waiting = new ArrayList<>();
    return all;
  }
}
