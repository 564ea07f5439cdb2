package io.balsa.raft.comparison;

import io.balsa.raft.comparison.ComparisonCommand.Begin;
import io.balsa.raft.comparison.ComparisonCommand.Report;
import io.balsa.raft.comparison.ComparisonCommand.Switch;
import io.balsa.raft.comparison.ComparisonCommand.Verdict;
import io.balsa.raft.comparison.ReplicaDigest.Kind;
import io.balsa.raft.model.NodeId;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state of the divergence check: its latest round, and the findings so far. In each round, the replicas report their digests,
 * and a verdict declares one digest to be correct. Part of the replicated state, and equal on all replicas that agree. Immutable.
 */
public final class Comparison {
  // The fields are assigned only while a new instance is built, so callers never see a change.
  private final boolean isOn;
  private final SortedMap<NodeId, Report> reports = new TreeMap<>();
  private final SortedSet<NodeId> diverged = new TreeSet<>();
  private long round;
  private long decidedRound;
  private long disputedAt;
  private long ownResults;
  private boolean isReopened;
  private String chosen = "";
  private String loss = "";
  private Optional<ReplicaDigest> verdict = Optional.empty();
  private Optional<Entries> contradiction = Optional.empty();

  /** A range of the log. */
  public record Entries(long fromIndex, long throughIndex) {}

  Comparison(boolean isOn) {
    this.isOn = isOn;
  }

  public boolean isOn() {
    return isOn;
  }

  /** Returns the number of the latest comparison round, which is the index of the entry that began it; 0 before the first round. */
  public long round() {
    return round;
  }

  /** Returns the latest comparison round whose verdict on the correct digest is final, so that no late report can change it. */
  public long decidedRound() {
    return decidedRound;
  }

  /**
   * Returns the index of the last entry that may have invalidated a state that clients have seen, for example by marking a
   * replica as diverged; 0 if there is none.
   */
  public long disputedAt() {
    return disputedAt;
  }

  /**
   * Returns whether a replica's digest matches the one that was declared correct, which clears the replica of divergence. A
   * digest that couldn't be computed matches every state, so it counts only if an administrator has chosen to keep this replica's
   * state.
   */
  public boolean clears(NodeId replica, ReplicaDigest digest) {
    return verdict()
        .filter(digest::matches)
        .filter(given ->
            chosen.equals(replica.value())
                || (given.kind() != Kind.FAILED && digest.kind() != Kind.FAILED))
        .isPresent();
  }

  public boolean awaitsVerdict() {
    return round > 0 && verdict().isEmpty();
  }

  /** Returns whether a digest was declared correct while some voters hadn't reported theirs. A late report reopens that decision. */
  public boolean isProvisional() {
    return verdict.isPresent() && decidedRound != round;
  }

  /**
   * Returns whether the verdict on the correct digest can be trusted: it is final, or matches the report of a replica with the
   * highest trust ranking, {@link Standing#CONFIRMED}.
   */
  public boolean isConfirmed() {
    return verdict.isPresent() && standingOfVerdict().equals(Standing.CONFIRMED);
  }

  /**
   * Returns the trust ranking that a replica earns by matching the verdict (the digest that was declared correct), which must
   * exist. For a provisional verdict, it is the best ranking among the matching reports, and at least that of an agreement in
   * this round.
   */
  public Standing standingOfVerdict() {
    return reports.values().stream()
        .filter(report -> report.digest().matches(verdict.orElseThrow()))
        .map(Report::standing)
        .reduce(
            isProvisional() ? Standing.agreedSince(round) : Standing.CONFIRMED, Standing::orBetter);
  }

  /**
   * Returns whether two replicas have reported equal results and different state digests, of which at least one covers only the
   * writes. That proves no divergence, because different writes can lead to equal states.
   */
  public boolean isInconclusive() {
    for (Report one : reports.values()) {
      for (Report other : reports.values()) {
        if (one.digest().isInconclusive(other.digest())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns the digest of this replica's results at the beginning of the round. */
  public long ownResults() {
    return ownResults;
  }

  /** Returns the host whose state an administrator has chosen to keep in this round; usually empty. */
  public String chosen() {
    return chosen;
  }

  public SortedMap<NodeId, Report> reports() {
    return Collections.unmodifiableSortedMap(reports);
  }

  public Optional<ReplicaDigest> verdict() {
    return isReopened ? Optional.empty() : verdict;
  }

  /** Returns the digest that was provisionally declared correct, if a late report has since reopened that decision. */
  public Optional<ReplicaDigest> reopenedVerdict() {
    return isReopened ? verdict : Optional.empty();
  }

  /** Returns the diverged replicas: those whose digest, when it was last checked, differed from the one declared correct. */
  public SortedSet<NodeId> diverged() {
    return Collections.unmodifiableSortedSet(diverged);
  }

  /**
   * Returns the range of entries in which this replica's results began to differ from those declared correct; empty if they
   * matched in the last decided round. A replay of the log computes the range again.
   */
  public Optional<Entries> contradiction() {
    return contradiction;
  }

  /**
   * Returns the text that tells operators that no replica has continued from the state that was last declared correct; usually
   * empty. Only hosts of commit 5d9801118 write it, and it stays until an administrator chooses a replica whose state to keep.
   */
  public String loss() {
    return loss;
  }

  /** @param results the digest of this replica's results before the command */
  Comparison after(ComparisonCommand command, long index, long results) {
    if (command instanceof Switch change && change.isOn() != isOn) {
      return new Comparison(change.isOn());
    }
    Comparison next = Encoding.decode(Encoding.encode(this::writeTo), Comparison::readFrom);
    switch (command) {
      case Begin begin when isOn -> next.begin(begin, index, results);
      case Report report when report.round() == round -> next.add(report);
      case Verdict given when accepts(given) -> {
        next.decide(given);
        if (!chosen.isEmpty() || !given.loss().isEmpty()) {
          next.disputedAt = index;
        }
      }
      case Begin _, Report _, Verdict _, Switch _ -> {} // outdated, or without effect
    }
    if (!diverged.containsAll(next.diverged)) {
      next.disputedAt = index;
    }
    return next;
  }

  /**
   * Returns whether a command that declares the correct digest takes effect. It is outdated, and ignored, if a replica's report
   * that it lists as missing has been applied meanwhile.
   */
  private boolean accepts(Verdict given) {
    return given.round() == round
        && awaitsVerdict()
        && Collections.disjoint(given.unheard(), reports.keySet());
  }

  private void add(Report report) {
    if (reports.putIfAbsent(report.replica(), report) == null) {
      isReopened = isProvisional();
    }
    judge(report);
  }

  private void begin(Begin begin, long index, long results) {
    if (isConfirmed() && !isReopened) {
      // Makes the previous round's verdict on the correct digest final: clients continue on that
      // state, and no restart has intervened.
      decidedRound = round;
    }
    isReopened = false;
    round = index;
    // Round numbers are log indexes, so a round at or beyond this index comes from the former log
    // of an imported state. Discards such a number.
    decidedRound = decidedRound < index ? decidedRound : 0;
    ownResults = results;
    chosen = begin.chosen();
    loss = chosen.isEmpty() ? loss : "";
    reports.clear();
    verdict = Optional.empty();
  }

  private void decide(Verdict given) {
    if (given.digest().results() == ownResults) {
      contradiction = Optional.empty();
    } else if (contradiction.isEmpty()) {
      contradiction = Optional.of(new Entries(decidedRound + 1, round));
    }
    decidedRound = given.unheard().isEmpty() ? round : decidedRound;
    isReopened = false;
    verdict = Optional.of(given.digest());
    loss = given.loss().isEmpty() ? loss : given.loss();
    reports.values().forEach(this::judge);
    diverged.retainAll(given.members());
  }

  private void judge(Report report) {
    if (clears(report.replica(), report.digest())) {
      diverged.remove(report.replica());
    } else if (verdict()
        .filter(given -> !given.matches(report.digest()) && !given.isInconclusive(report.digest()))
        .isPresent()) {
      diverged.add(report.replica());
    }
  }

  void writeTo(DataOutput out) throws IOException {
    out.writeBoolean(isOn);
    out.writeLong(round);
    out.writeLong(decidedRound);
    out.writeLong(disputedAt);
    out.writeLong(ownResults);
    out.writeBoolean(isReopened);
    out.writeUTF(chosen);
    out.writeUTF(loss);
    Encoding.writeNodes(diverged, out);
    out.writeInt(reports.size());
    for (Report report : reports.values()) {
      report.writeTo(out);
    }
    out.writeBoolean(verdict.isPresent());
    if (verdict.isPresent()) {
      verdict.get().writeTo(out);
    }
    out.writeBoolean(contradiction.isPresent());
    if (contradiction.isPresent()) {
      out.writeLong(contradiction.get().fromIndex());
      out.writeLong(contradiction.get().throughIndex());
    }
  }

  static Comparison readFrom(DataInput in) throws IOException {
    Comparison read = new Comparison(in.readBoolean());
    read.round = in.readLong();
    read.decidedRound = in.readLong();
    read.disputedAt = in.readLong();
    read.ownResults = in.readLong();
    read.isReopened = in.readBoolean();
    read.chosen = in.readUTF();
    read.loss = in.readUTF();
    read.diverged.addAll(Encoding.readNodes(in));
    for (int left = in.readInt(); left > 0; left--) {
      Report report = (Report) ComparisonCommand.readFrom(in);
      read.reports.put(report.replica(), report);
    }
    if (in.readBoolean()) {
      read.verdict = Optional.of(ReplicaDigest.readFrom(in));
    }
    if (in.readBoolean()) {
      read.contradiction = Optional.of(new Entries(in.readLong(), in.readLong()));
    }
    return read;
  }
}
