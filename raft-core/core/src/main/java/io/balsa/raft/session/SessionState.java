package io.balsa.raft.session;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/** The state of one session: which commands have arrived, and their results. Not thread-safe. */
final class SessionState {
  /*
   *       number    1   2   3   4   5   6   7   8
   *                 ─────────   x   ·   x                 ─ acknowledged   x applied   · withdrawn
   *            acknowledged=3       lastNumber=6          results={4, 6}
   *
   * Only number 7 is accepted next. Proposals can be reordered or lost, so the client sends 8 again if it arrives first.
   */
  private final long id;
  private final long nonce;
  private final SessionLimits limits;

  /** The outcomes of the unacknowledged commands, at most commandsMax. */
  private final TreeMap<Long, CommandOutcome> results = new TreeMap<>();

  private long resultBytes;
  private Progress progress;

  /**
   * The part of the state that each entry of the session replaces.
   *
   * @param acknowledged the client has received the results of all commands up to this number
   * @param lastNumber all commands up to this number were passed to the state machine or withdrawn
   * @param changedAt the index of the entry
   * @param silentInTerm the term of the entry if it has reported the session as silent, or else 0
   */
  record Progress(long acknowledged, long lastNumber, long changedAt, long silentInTerm) {
    void writeTo(DataOutput out) throws IOException {
      out.writeLong(acknowledged);
      out.writeLong(lastNumber);
      out.writeLong(changedAt);
      out.writeBoolean(silentInTerm != 0); // A durable table writes this record for each command.
      if (silentInTerm != 0) {
        out.writeLong(silentInTerm);
      }
    }

    static Progress readFrom(DataInput in) throws IOException {
      return new Progress(
          in.readLong(), in.readLong(), in.readLong(), in.readBoolean() ? in.readLong() : 0);
    }
  }

  SessionState(long id, long nonce, SessionLimits limits, Progress progress) {
    this.id = id;
    this.nonce = nonce;
    this.limits = limits;
    this.progress = progress;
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

  Progress progress() {
    return progress;
  }

  void advance(Progress next) {
    progress = next;
    while (!results.isEmpty() && results.firstKey() <= next.acknowledged()) {
      resultBytes -= results.pollFirstEntry().getValue().content().size();
    }
  }

  DuplicateCheck check(long number, long acknowledged) {
    if (number <= progress.lastNumber()) {
      CommandOutcome outcome = number <= acknowledged ? null : results.get(number);
      return outcome == null ? DuplicateCheck.SKIP : new DuplicateCheck.Applied(outcome);
    }
    if (number > progress.lastNumber() + 1) {
      return DuplicateCheck.OUT_OF_ORDER;
    }
    return number - acknowledged > limits.commandsMax()
        ? DuplicateCheck.TOO_MANY
        : DuplicateCheck.APPLY;
  }

  void applied(long number, CommandOutcome outcome) {
    results.put(number, outcome);
    resultBytes += outcome.content().size();
    Iterator<Map.Entry<Long, CommandOutcome>> lowest = results.entrySet().iterator();
    while (resultBytes > limits.resultBytesMax()) {
      Map.Entry<Long, CommandOutcome> entry = lowest.next();
      if (entry.getValue().content().size() > 0) {
        resultBytes -= entry.getValue().content().size();
        entry.setValue(entry.getValue().evicted());
      }
    }
  }

  SessionState copy() {
    SessionState copy = new SessionState(id, nonce, limits, progress);
    copy.results.putAll(results);
    copy.resultBytes = resultBytes;
    return copy;
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeLong(id);
    out.writeLong(nonce);
    out.write(limits.encode());
    progress.writeTo(out);
    out.writeInt(results.size());
    for (Map.Entry<Long, CommandOutcome> entry : results.entrySet()) {
      out.writeLong(entry.getKey());
      entry.getValue().writeTo(out);
    }
  }

  static SessionState readFrom(DataInput in) throws IOException {
    SessionState session =
        new SessionState(
            in.readLong(), in.readLong(), SessionLimits.readFrom(in), Progress.readFrom(in));
    for (int i = in.readInt(); i > 0; i--) {
      session.applied(in.readLong(), CommandOutcome.readFrom(in));
    }
    return session;
  }
}
