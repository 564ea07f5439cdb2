package io.balsa.raft.protocol.proposal;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * Proposals that this node has forwarded to a leader and that await a response. This node never resends a proposal. The
 * proposals remain pending when the term or this node's role changes, because a former leader can still report whether it
 * appended them.
 *
 * <p>If no response arrives, this node's log can still prove that a request was lost (decision 32). Once an entry of a later
 * term is committed, the log contains all entries of the request's term that will ever be committed. If none of them has
 * arrived since the request with its first command, none of its commands is committed, because a leader appends them
 * consecutively.
 */
public final class ForwardedProposals {
  /** The consecutive proposals of one message. */
  public record Range(long firstProposalId, int count) {}

  /**
   * Counts the log entries that have the same term and command as the first proposal of a pending request. If such an entry
   * arrives, the request can't be declared lost.
   */
  private static final class Matches {
    final long fingerprint;
    int requests;
    long entries;

    Matches(long fingerprint) {
      this.fingerprint = fingerprint;
    }
  }

  /** Proposals sent to the leader of a term. */
  private static final class Request {
    final Range range;
    final long term;
    final Matches matches;
    final long entriesBefore;

    /** The time at which the outcome is reported as unknown. */
    long deadline;

    Request(Range range, long term, Matches matches, long deadline) {
      this.range = range;
      this.term = term;
      this.matches = matches;
      this.entriesBefore = matches.entries;
      this.deadline = deadline;
    }

    boolean mayBeInLog() {
      return matches.entries > entriesBefore;
    }
  }

  private final long timeoutNanos;
  private final CRC32C crc = new CRC32C();

  /** Keyed by the first proposal id. Invariant: a request with a higher id never has a lower term or an earlier deadline. */
  private final TreeMap<Long, Request> requests = new TreeMap<>();

  private final Map<Long, Matches> matchesByFingerprint = new LinkedHashMap<>();

  /** The latest term that {@link #takeLost} has handled. Requests of earlier terms have been compared with the committed entries. */
  private long committedTerm;

  public ForwardedProposals(long timeoutNanos) {
    this.timeoutNanos = timeoutNanos;
  }

  public void add(Range range, Bytes firstCommand, long term, long now) {
    Matches matches =
        matchesByFingerprint.computeIfAbsent(fingerprint(term, firstCommand), Matches::new);
    matches.requests++;
    requests.put(range.firstProposalId(), new Request(range, term, matches, now + timeoutNanos));
  }

  /** Returns a hash of a term and a command. A collision can cause an unknown outcome, but never a wrong one. */
  private long fingerprint(long term, Bytes command) {
    crc.reset();
    command.update(crc);
    return term << Integer.SIZE | crc.getValue();
  }

  /** Notes whether the entry could belong to a pending request. Must be called for each entry that is appended to this node's log. */
  public void onAppended(Entry entry) {
    if (requests.isEmpty()) {
      return;
    }
    if (entry.kind() == Entry.Kind.OMITTED) {
      onUnknownEntries();
    } else if (entry.kind() == Entry.Kind.COMMAND) {
      Matches matches = matchesByFingerprint.get(fingerprint(entry.id().term(), entry.payload()));
      if (matches != null) {
        matches.entries++;
      }
    }
  }

  /**
   * Assumes that any pending request may have been appended, so that none is declared lost. Must be called if the log advances
   * without revealing the commands, as with a snapshot.
   */
  public void onUnknownEntries() {
    matchesByFingerprint.values().forEach(matches -> matches.entries++);
  }

  /**
   * Removes the proposals that a response refers to, and returns whether they were pending. {@code term} is the term of
   * the request. If this term differs, the response is for a request that this node sent with the same proposal id
   * before a restart.
   */
  public boolean complete(long firstProposalId, long term) {
    Request request = requests.get(firstProposalId);
    if (request == null || request.term != term) {
      return false;
    }
    remove(request);
    return true;
  }

  private void remove(Request request) {
    requests.remove(request.range.firstProposalId());
    if (--request.matches.requests == 0) {
      matchesByFingerprint.remove(request.matches.fingerprint);
    }
  }

  public boolean isEmpty() {
    return requests.isEmpty();
  }

  public OptionalLong nextDeadline() {
    return requests.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(requests.firstEntry().getValue().deadline);
  }

  /**
   * Removes and returns the proposals of earlier terms that will never be committed.
   *
   * @param term the term of this node's last committed entry
   * @param deadlineMax the end of the wait for the other requests of earlier terms, which only their leader can decide
   */
  public List<Range> takeLost(long term, long deadlineMax) {
    if (term <= committedTerm) {
      return List.of();
    }
    committedTerm = term;
    List<Range> lost = new ArrayList<>();
    for (Request request : List.copyOf(requests.values())) {
      if (request.term >= term) {
        break;
      }
      if (!request.mayBeInLog()) {
        remove(request);
        lost.add(request.range);
      } else if (deadlineMax - request.deadline < 0) {
        request.deadline = deadlineMax;
      }
    }
    return lost;
  }

  /** Removes and returns the proposals whose deadline has passed. */
  public List<Range> takeOverdue(long now) {
    List<Range> overdue = new ArrayList<>();
    while (!requests.isEmpty() && now - requests.firstEntry().getValue().deadline >= 0) {
      Request oldest = requests.firstEntry().getValue();
      remove(oldest);
      overdue.add(oldest.range);
    }
    return overdue;
  }
}
