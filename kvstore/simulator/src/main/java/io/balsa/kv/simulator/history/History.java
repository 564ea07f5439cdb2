package io.balsa.kv.simulator.history;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.RequestModel;
import io.balsa.kv.state.Revisions;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import io.balsa.raft.testkit.world.World;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All revisions of a cluster, as they were first applied by any member. It is never compacted. A member that applies a
 * revision differently fails the run.
 */
public final class History {

  private static final String PROPERTY = "OneHistory";

  private final World world;

  /** Starts with revision 1, the empty store. */
  private final List<List<Event>> revisions = new ArrayList<>(List.of(List.of()));

  /** The versions of each key by their revision. A tombstone has the version number 0. */
  private final NavigableMap<ByteString, NavigableMap<Long, KeyValue>> versions =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  private final List<Listener> listeners = new ArrayList<>();
  private long compacted = -1;

  /** Receives each revision once, in order, when it is first applied. An exception fails the run. */
  public interface Listener {
    void onRevision(long revision, List<Event> events);
  }

  public History(World world) {
    this.world = world;
  }

  public void addListener(Listener listener) {
    listeners.add(listener);
  }

  /** Records and compares all that a member applies. Must be called before its node starts. */
  public void follow(String member, KvStateMachine state) {
    EventSource source = state.events();
    // First catch up with the recovered state, because a crash may have come between a write and
    // its notification.
    compacted = Math.max(compacted, source.compactedRevision());
    record(member, source, List.of());
    state.addListener(
        new ApplyListener() {
          @Override
          public void onApplied(List<RevisionEvents> applied, long revision) {
            world.check(() -> record(member, source, applied));
          }

          @Override
          public void onCompacted(long revision) {
            compacted = Math.max(compacted, revision);
          }
        });
  }

  private void record(String member, EventSource source, List<RevisionEvents> applied) {
    for (RevisionEvents next : applied) {
      readThrough(next.revision() - 1, source);
      if (next.revision() > revision()) {
        append(next);
      } else {
        compare(member, next);
      }
    }
    readThrough(source.currentRevision(), source);
  }

  /** Reads the missing revisions from the store, because listeners don't receive the events of large revisions. */
  private void readThrough(long last, EventSource source) {
    while (revision() < last) {
      append(Revisions.read(source, revision() + 1, revision() + 1, false).get(0));
    }
  }

  private void append(RevisionEvents next) {
    long revision = next.revision();
    if (revision != revision() + 1) {
      throw new PropertyViolation(PROPERTY, "revision " + revision + " follows " + revision());
    }
    List<Event> events = next.events().stream().map(this::withPrevKv).toList();
    for (Event event : events) {
      versions
          .computeIfAbsent(event.getKv().getKey(), key -> new TreeMap<>())
          .put(revision, event.getKv());
    }
    revisions.add(events);
    listeners.forEach(listener -> listener.onRevision(revision, events));
  }

  /** Returns the event with a {@code prev_kv} computed from this history, so that the members' own {@code prev_kv} can be checked. */
  private Event withPrevKv(Event event) {
    KeyValue kv = event.getKv();
    KeyValue previous = kv.getCreateRevision() > revision() ? null : get(kv.getKey(), revision());
    return (previous == null
            ? event.toBuilder().clearPrevKv()
            : event.toBuilder().setPrevKv(previous))
        .build();
  }

  private void compare(String member, RevisionEvents again) {
    List<Event> first = events(again.revision());
    boolean isEqual = first.size() == again.events().size();
    for (int i = 0; isEqual && i < first.size(); i++) {
      isEqual = first.get(i).getKv().equals(again.events().get(i).getKv());
    }
    if (!isEqual) {
      throw new PropertyViolation(
          PROPERTY,
          member
              + " has applied revision "
              + again.revision()
              + " as "
              + MessageText.of(again.events())
              + ", but it was "
              + MessageText.of(first));
    }
  }

  /** Returns the newest revision that any member has applied. */
  public long revision() {
    return revisions.size();
  }

  /** Returns the newest revision that any member has compacted; -1 if there is none. */
  public long compacted() {
    return compacted;
  }

  /** Returns the events of a revision, with their {@code prev_kv}. */
  public List<Event> events(long revision) {
    return revisions.get((int) revision - 1);
  }

  /** Returns a key as it was at a revision; null if it didn't exist. */
  public @Nullable KeyValue get(ByteString key, long revision) {
    return at(versions.getOrDefault(key, Collections.emptyNavigableMap()), revision);
  }

  /** Returns the keys that existed at a revision, in order. The range is given as in a request. */
  public List<KeyValue> range(ByteString key, ByteString end, long revision) {
    List<KeyValue> found = new ArrayList<>();
    for (NavigableMap<Long, KeyValue> ofKey : RequestModel.within(versions, key, end).values()) {
      KeyValue kv = at(ofKey, revision);
      if (kv != null) {
        found.add(kv);
      }
    }
    return found;
  }

  private static @Nullable KeyValue at(NavigableMap<Long, KeyValue> ofKey, long revision) {
    Map.Entry<Long, KeyValue> entry = ofKey.floorEntry(revision);
    return entry == null || entry.getValue().getVersion() == 0 ? null : entry.getValue();
  }
}
