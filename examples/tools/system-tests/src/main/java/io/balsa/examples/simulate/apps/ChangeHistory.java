package io.balsa.examples.simulate.apps;

import io.balsa.examples.config.Config.Setting;
import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Topic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The expected events, against which subscribers are checked. It records each change as a replicated object publishes it, before
 * the library sees it.
 */
final class ChangeHistory {
  /** The change with the revision r is at the index r - 1. */
  private final List<Map.Entry<String, Setting>> changes = new ArrayList<>();

  ObjectContext recording(ObjectContext context) {
    return new ObjectContext() {
      @Override
      public Instant time() {
        return context.time();
      }

      @Override
      public int version() {
        return context.version();
      }

      @Override
      public long session() {
        return context.session();
      }

      @Override
      public <E> void publish(Topic<E> topic, String key, E event) {
        add(Map.entry(key, (Setting) event));
        context.publish(topic, key, event);
      }
    };
  }

  private void add(Map.Entry<String, Setting> change) {
    int index = (int) change.getValue().revision() - 1;
    if (index == changes.size()) {
      changes.add(change);
    }
    Oracle.check(
        changes.indexOf(change) == index, "OneHistory", "only some replicas have %s", change);
  }

  long revision() {
    return changes.size();
  }

  List<String> values(String prefix) {
    return matching(prefix, 0).map(change -> change.getValue().value()).toList();
  }

  private Stream<Map.Entry<String, Setting>> matching(String prefix, long afterRevision) {
    return changes.stream()
        .skip(afterRevision)
        .filter(change -> change.getKey().startsWith(prefix));
  }

  /** Returns the revisions, from the given one on, at which the keys with the prefix had this state. Fails if there is none. */
  List<Long> revisionsOf(String prefix, Map<String, Setting> state, long from) {
    List<Long> revisions = new ArrayList<>();
    Map<String, Setting> replayed = new HashMap<>();
    for (int revision = 0; revision <= changes.size(); revision++) {
      if (revision >= from && replayed.equals(state)) {
        revisions.add((long) revision);
      }
      if (revision < changes.size() && changes.get(revision).getKey().startsWith(prefix)) {
        Setting next = changes.get(revision).getValue();
        replayed.compute(
            changes.get(revision).getKey(), (key, old) -> next.value().isEmpty() ? null : next);
      }
    }
    Oracle.check(
        !revisions.isEmpty(),
        "FreshState",
        "'%s' never had the state %s from revision %d on",
        prefix,
        state,
        from);
    return revisions;
  }

  /** Checks what one subscription receives. */
  final class Subscriber {
    private final String prefix;

    /**
     * The revisions at which the subscriber may be. There can be several, because the state that it received can match several
     * revisions.
     */
    private List<Long> revisions = List.of();

    Subscriber(String prefix) {
      this.prefix = prefix;
    }

    boolean hasState() {
      return !revisions.isEmpty();
    }

    /** @param acknowledged the revision that a client had received before the subscription began */
    void onState(Map<String, Setting> state, long acknowledged) {
      revisions = revisionsOf(prefix, state, hasState() ? revisions.get(0) : acknowledged);
    }

    void onChange(String key, Setting setting) {
      Oracle.check(
          mayBeNext(Optional.of(Map.entry(key, setting))),
          "EventOrder",
          "a subscriber of '%s' at the revision %s receives %s=%s",
          prefix,
          revisions,
          key,
          setting);
      revisions = List.of(setting.revision());
    }

    void checkCaughtUp() {
      Oracle.check(
          mayBeNext(Optional.empty()),
          "EventsArrive",
          "a subscriber of '%s' stays at the revision %s of %d",
          prefix,
          revisions,
          changes.size());
    }

    private boolean mayBeNext(Optional<Map.Entry<String, Setting>> change) {
      return revisions.stream()
          .anyMatch(revision -> matching(prefix, revision).findFirst().equals(change));
    }
  }
}
