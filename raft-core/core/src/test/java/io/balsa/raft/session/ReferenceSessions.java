package io.balsa.raft.session;

import java.util.ArrayList;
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
    long changedAt;
    boolean isReported;
    final Set<Long> arrived = new HashSet<>(Set.of(0L));
    long acknowledged;
    final Map<Long, String> results = new HashMap<>();
    final Set<Long> evicted = new HashSet<>();

    Session(long id, SessionLimits limits) {
      this.limits = limits;
      this.id = id;
      this.changedAt = id;
    }
  }

  private final List<Session> open = new ArrayList<>();
  private final List<String> journal = new ArrayList<>();

  List<String> journal() {
    return journal;
  }

  SessionResult<String> apply(long index, SessionCommand command) {
    if (command instanceof SessionCommand.Open request) {
      if (open.size() >= request.limits().sessionsMax()) {
        return new SessionResult.TooManyPending<>();
      }
      open.add(new Session(index, request.limits()));
      return new SessionResult.Opened<>(index, request.limits());
    } else if (command instanceof SessionCommand.WithoutSession without) {
      return new SessionResult.Applied<>(append(without.command().toUtf8()), false);
    } else if (command instanceof SessionCommand.ReportSilence report) {
      report.sessions().forEach(silent -> report(index, silent));
      return new SessionResult.SessionUpdated<>();
    }
    SessionCommand.Header header = ((SessionCommand.InSession) command).header();
    Session session = find(header.session());
    if (session != null && command instanceof SessionCommand.Close) {
      open.remove(session);
      return new SessionResult.SessionUpdated<>();
    } else if (session == null || !session.arrived.contains(header.acknowledged())) {
      open.remove(session);
      return new SessionResult.Expired<>();
    }
    session.changedAt = index;
    session.isReported = false;
    session.acknowledged = Math.max(session.acknowledged, header.acknowledged());
    if (command instanceof SessionCommand.Numbered numbered) {
      return numbered(session, numbered.number(), numbered.command().toUtf8());
    }
    return command instanceof SessionCommand.Withdraw withdraw
        ? numbered(session, withdraw.number(), null)
        : new SessionResult.SessionUpdated<>();
  }

  private SessionResult<String> numbered(Session session, long number, @Nullable String text) {
    if (number <= session.acknowledged) {
      return new SessionResult.Skipped<>();
    } else if (session.evicted.contains(number)) {
      return new SessionResult.ResultEvicted<>(false);
    } else if (session.results.containsKey(number)) {
      return new SessionResult.Applied<>(session.results.get(number), false);
    } else if (!session.arrived.contains(number - 1)) {
      return new SessionResult.OutOfOrder<>();
    } else if (number > session.acknowledged + session.limits.commandsMax()) {
      return new SessionResult.TooManyPending<>();
    } else if (!session.arrived.add(number) || text == null) {
      return new SessionResult.Skipped<>();
    }
    String result = append(text);
    session.results.put(number, result);
    while (keptBytes(session) > session.limits.resultBytesMax()) {
      session.evicted.add(kept(session).get(0));
    }
    return new SessionResult.Applied<>(result, false);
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

  private @Nullable Session find(long id) {
    return open.stream().filter(session -> session.id == id).findFirst().orElse(null);
  }

  long lastNumber(long id) {
    Session session = find(id);
    return session == null ? 0 : session.arrived.size() - 1;
  }

  long changedAt(long id) {
    Session session = find(id);
    return session == null ? 0 : session.changedAt;
  }

  private void report(long index, SessionCommand.Silent silent) {
    Session session = find(silent.session());
    if (session != null && session.changedAt == silent.changedAt()) {
      if (session.isReported) {
        open.remove(session);
      }
      session.isReported = true;
      session.changedAt = index;
    }
  }
}
