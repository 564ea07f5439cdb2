package io.balsa.raft.session;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A simple model of the session rules that keeps everything and searches it linearly. */
final class ReferenceSessions {
  private static final class Session {
    final long id;
    final SessionLimits limits;
    long lastSeenTime;
    long acknowledged;
    final Map<Long, String> results = new HashMap<>();
    final Set<Long> evicted = new HashSet<>();

    Session(long id, SessionLimits limits) {
      this.limits = limits;
      this.id = id;
    }
  }

  private final List<Session> open = new ArrayList<>();
  private final List<String> journal = new ArrayList<>();
  private long ttl;
  private long time;

  List<String> journal() {
    return journal;
  }

  SessionResult<String> apply(long index, SessionCommand command) {
    if (command instanceof SessionCommand.Open opened) {
      return open(index, opened);
    } else if (command instanceof SessionCommand.WithoutSession without) {
      return new SessionResult.Applied<>(time, append(without.command().toUtf8()));
    } else if (command instanceof SessionCommand.Numbered numbered) {
      Session session = touch(numbered.header());
      return session == null
          ? new SessionResult.Expired<>(time)
          : numbered(session, numbered.number(), numbered.command().toUtf8());
    } else if (command instanceof SessionCommand.KeepAlive keepAlive) {
      Session session = touch(keepAlive.header());
      return session == null
          ? new SessionResult.Expired<>(time)
          : new SessionResult.SessionUpdated<>(time, session.id);
    } else {
      Session session = touch(((SessionCommand.Close) command).header());
      open.remove(session);
      return session == null
          ? new SessionResult.Expired<>(time)
          : new SessionResult.SessionUpdated<>(time, session.id);
    }
  }

  private SessionResult<String> open(long index, SessionCommand.Open request) {
    advance(request.stamp());
    expire();
    if (open.size() >= request.limits().sessionsMax()) {
      return new SessionResult.TooManyPending<>(time);
    }
    Session session = new Session(index, request.limits());
    open.add(session);
    touch(session, 0);
    if (open.stream().allMatch(s -> s.limits.ttlNanos() < ttl)) {
      open.forEach(s -> touch(s, 0));
    }
    ttl = open.stream().map(s -> s.limits.ttlNanos()).max(Comparator.naturalOrder()).orElseThrow();
    return new SessionResult.SessionUpdated<>(time, index);
  }

  private void advance(long stamp) {
    time = stamp <= time + ttl / 4 ? Math.max(time, stamp) : time;
  }

  private SessionResult<String> numbered(Session session, long number, String text) {
    if (number <= session.acknowledged) {
      return new SessionResult.AlreadyAcknowledged<>(time);
    }
    if (session.evicted.contains(number)) {
      return new SessionResult.ResultEvicted<>(time);
    }
    if (session.results.containsKey(number)) {
      return new SessionResult.Applied<>(time, session.results.get(number));
    }
    if (number > session.acknowledged + session.limits.commandsMax()) {
      return new SessionResult.TooManyPending<>(time);
    }
    String result = append(text);
    session.results.put(number, result);
    while (keptBytes(session) > session.limits.resultBytesMax()) {
      session.evicted.add(kept(session).get(0));
    }
    return new SessionResult.Applied<>(time, result);
  }

  private static List<Long> kept(Session session) {
    return session.results.keySet().stream()
        .filter(n -> n > session.acknowledged && !session.evicted.contains(n))
        .sorted()
        .toList();
  }

  private static int keptBytes(Session session) {
    return kept(session).stream().mapToInt(n -> session.results.getOrDefault(n, "").length()).sum();
  }

  private String append(String text) {
    journal.add(text);
    return journal.size() + ":" + text;
  }

  private @Nullable Session touch(SessionCommand.Header header) {
    advance(header.stamp());
    Session session = open.stream().filter(s -> s.id == header.session()).findFirst().orElse(null);
    if (session != null) {
      touch(session, header.acknowledged());
    }
    expire();
    return session;
  }

  private void touch(Session session, long acknowledged) {
    session.lastSeenTime = time;
    session.acknowledged = Math.max(session.acknowledged, acknowledged);
  }

  private void expire() {
    open.removeIf(session -> session.lastSeenTime + ttl < time);
  }
}
