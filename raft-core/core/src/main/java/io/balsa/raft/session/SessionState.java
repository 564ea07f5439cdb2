package io.balsa.raft.session;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The state of one session: which commands were applied, and their results. Not thread-safe. */
final class SessionState {
  /*
   *       number    1   2   3   4   5   6   7   8
   *                 ───────────   ·   x   ·   x         ─ acknowledged   x applied   · missing
   *                 acknowledged=3      results={5, 7…}
   *
   * Forwarded proposals can be reordered or lost, so command 7 may be applied before commands 4 and 6. A single number
   * for each session wouldn't be enough. If all commands through 7 counted as applied, command 4 would never be
   * applied. If only the commands through 3 counted as applied, command 5 could be applied twice.
   */
  private final long id;
  private final long nonce;
  private final SessionLimits limits;

  /** The client has received the results of all commands up to this number, and never proposes them again. */
  private long acknowledged;

  /** The outcomes of the commands after {@code acknowledged}, at most commandsMax. An evicted outcome is empty. */
  private final TreeMap<Long, Optional<CommandOutcome>> results;

  private long resultBytes;

  /** The log time at the session's last entry. */
  private long lastEntryAt;

  SessionState(long id, long nonce, SessionLimits limits, long lastEntryAt) {
    this(id, nonce, limits, lastEntryAt, 0, new TreeMap<>());
  }

  private SessionState(
      long id,
      long nonce,
      SessionLimits limits,
      long lastEntryAt,
      long acknowledged,
      SortedMap<Long, Optional<CommandOutcome>> results) {
    this.id = id;
    this.nonce = nonce;
    this.limits = limits;
    this.lastEntryAt = lastEntryAt;
    this.acknowledged = acknowledged;
    this.results = new TreeMap<>(results);
    results.values().forEach(result -> resultBytes += size(result));
  }

  long id() {
    return id;
  }

  long nonce() {
    return nonce;
  }

  long ttlNanos() {
    return limits.ttlNanos();
  }

  long lastEntryAt() {
    return lastEntryAt;
  }

  void onEntry(long logTime, long clientAcknowledged) {
    lastEntryAt = logTime;
    if (clientAcknowledged > acknowledged) {
      acknowledged = clientAcknowledged;
      while (!results.isEmpty() && results.firstKey() <= acknowledged) {
        resultBytes -= size(results.pollFirstEntry().getValue());
      }
    }
  }

  DuplicateCheck check(long number) {
    if (number <= acknowledged) {
      return DuplicateCheck.ACKNOWLEDGED;
    }
    Optional<CommandOutcome> result = results.get(number);
    if (result != null) {
      return result
          .<DuplicateCheck>map(DuplicateCheck.Applied::new)
          .orElse(DuplicateCheck.RESULT_EVICTED);
    }
    int commandsMax = limits.commandsMax();
    return number - acknowledged > commandsMax ? DuplicateCheck.TOO_MANY : DuplicateCheck.APPLY;
  }

  void applied(long number, CommandOutcome outcome) {
    results.put(number, Optional.of(outcome));
    resultBytes += outcome.content().size();
    Iterator<Map.Entry<Long, Optional<CommandOutcome>>> lowest = results.entrySet().iterator();
    while (resultBytes > limits.resultBytesMax()) {
      Map.Entry<Long, Optional<CommandOutcome>> entry = lowest.next();
      resultBytes -= size(entry.getValue());
      entry.setValue(Optional.empty());
    }
  }

  private static int size(Optional<CommandOutcome> result) {
    return result.map(outcome -> outcome.content().size()).orElse(0);
  }

  SessionState copy() {
    return new SessionState(id, nonce, limits, lastEntryAt, acknowledged, results);
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(id);
    out.writeLong(nonce);
    out.write(limits.encode());
    out.writeLong(lastEntryAt);
    out.writeLong(acknowledged);
    out.writeInt(results.size());
    for (Map.Entry<Long, Optional<CommandOutcome>> entry : results.entrySet()) {
      out.writeLong(entry.getKey());
      out.writeBoolean(entry.getValue().isPresent());
      if (entry.getValue().isPresent()) {
        entry.getValue().get().writeTo(out);
      }
    }
  }

  static SessionState readFrom(DataInput in) throws IOException {
    long id = in.readLong();
    long nonce = in.readLong();
    SessionLimits limits = SessionLimits.readFrom(in);
    long lastEntryAt = in.readLong();
    long acknowledged = in.readLong();
    TreeMap<Long, Optional<CommandOutcome>> results = new TreeMap<>();
    for (int i = in.readInt(); i > 0; i--) {
      long number = in.readLong();
      results.put(
          number, in.readBoolean() ? Optional.of(CommandOutcome.readFrom(in)) : Optional.empty());
    }
    return new SessionState(id, nonce, limits, lastEntryAt, acknowledged, results);
  }
}
