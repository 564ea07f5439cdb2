package io.balsa.examples.chaos.checker;

import io.balsa.examples.chaos.model.KvEvent;
import io.balsa.examples.chaos.model.KvOp;
import io.balsa.examples.chaos.model.KvRequest;
import io.balsa.examples.chaos.model.KvResponse;
import io.balsa.examples.chaos.model.KvResult;
import io.balsa.examples.chaos.model.Replay;
import io.balsa.examples.chaos.model.Version;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Applies a request to a replayed state, to determine the expected response and events. Single-threaded. */
final class Evaluation {
  private final Replay state;
  private final long revision;

  /** The request's changes so far, by key. Later operations of the same request see these changes. */
  private final Map<String, Optional<Version>> changes = new HashMap<>();

  private Evaluation(Replay state, long revision) {
    this.state = state;
    this.revision = revision;
  }

  /** Returns whether the response shows that the request changed the store, which creates a new revision. */
  static boolean changed(KvRequest request, KvResponse response) {
    List<KvOp> ops = request.branch(response.succeeded());
    for (int i = 0; i < ops.size(); i++) {
      if (ops.get(i) instanceof KvOp.Put
          || response.results().get(i) instanceof KvResult.Deleted deleted && deleted.count() > 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns an error if the response or the events differ from the expected ones. */
  static Optional<String> findError(
      Replay before, KvRequest request, KvResponse response, List<KvEvent> events) {
    Evaluation evaluation = new Evaluation(before, response.revision());
    KvResponse expected = evaluation.apply(request);
    if (!expected.equals(response)) {
      return Optional.of("should have been " + expected);
    }
    Map<String, Optional<Version>> recorded = recorded(events);
    return recorded.equals(evaluation.changes)
        ? Optional.empty()
        : Optional.of("should have changed " + evaluation.changes + " but changed " + recorded);
  }

  /** Returns whether the request, applied to this state, causes exactly these events. */
  static boolean explains(Replay before, KvRequest request, List<KvEvent> events) {
    Evaluation evaluation = new Evaluation(before, before.revision() + 1);
    var unused = evaluation.apply(request);
    return evaluation.changes.equals(recorded(events));
  }

  private static Map<String, Optional<Version>> recorded(List<KvEvent> events) {
    Map<String, Optional<Version>> recorded = new HashMap<>();
    events.forEach(event -> recorded.put(event.key(), event.put()));
    return recorded;
  }

  private KvResponse apply(KvRequest request) {
    boolean succeeded =
        request.compares().stream().allMatch(compare -> compare.holds(state.get(compare.key())));
    List<KvResult> results = new ArrayList<>();
    request.branch(succeeded).forEach(op -> results.add(apply(op)));
    return new KvResponse(succeeded, revision, results);
  }

  private KvResult apply(KvOp op) {
    Optional<Version> current = changes.getOrDefault(op.key(), state.get(op.key()));
    if (op instanceof KvOp.Put put) {
      long create = current.map(Version::create).orElse(revision);
      long version = current.map(Version::version).orElse(0L) + 1;
      changes.put(
          op.key(), Optional.of(new Version(put.value(), create, revision, version, put.lease())));
      return new KvResult.Done();
    }
    if (op instanceof KvOp.Delete) {
      if (current.isPresent()) {
        changes.put(op.key(), Optional.empty());
      }
      return new KvResult.Deleted(current.isPresent() ? 1 : 0);
    }
    return new KvResult.Got(current);
  }
}
