package io.balsa.raft.archive;

import io.balsa.raft.NodeStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Determines the {@link Writer} of a session. Usually, the group records a new one for this term, which no copy of the group can know.
 * A node that stops leading before that uses the last recorded writer, so that it can still upload what it has acknowledged.
 * Confined to the archiver's lane, except for the methods that return the result.
 */
final class WriterRegistration {
  private static final String REGISTER = "record this leader in the group";
  private static final int POLLS_BEFORE_FLUSH = UploadSession.READS_PER_UPLOAD / 2;

  /**
   * The number of unsuccessful polls after which an error is reported. The first attempts may merely collide with the end of an
   * election, or with another change.
   */
  private static final int POLLS_PER_REPORT = 5 * UploadSession.READS_PER_UPLOAD;

  private final UploadSession session;

  /** The writers that the group has recorded, ending with this session's writer. Set once, before the first upload. */
  private volatile List<Writer> settled = List.of(Writer.NONE);

  private Writer candidate = Writer.NONE;

  /** The outcome of the latest proposal, for errors. */
  private CompletableFuture<String> proposal = CompletableFuture.completedFuture("");

  private int polls;

  WriterRegistration(UploadSession session) {
    this.session = session;
  }

  /** Returns the session's writer; {@link Writer#NONE} if the group has no registry. */
  Writer writer() {
    List<Writer> writers = settled;
    return writers.get(writers.size() - 1);
  }

  /** Returns the timeline's first writer, whose origin marker identifies the location of the archive. */
  Writer firstWriter() {
    return settled.get(0);
  }

  /**
   * Returns whether this session uploads under the {@link Writer} identity of an earlier term's leader. Such a session must end
   * if its node continues to lead.
   */
  boolean hasEarlierWriter() {
    Writer own = writer();
    return !own.equals(Writer.NONE) && own.term() < session.term;
  }

  /** Returns the {@link Writer} identity that this node asks the group to record for this term. It is created once per term. */
  Writer candidate(long term) {
    if (candidate.term() != term) {
      candidate = new Writer(term, session.node.runtime().secureRandom().nextLong());
    }
    return candidate;
  }

  /**
   * Returns true once the group has recorded a {@link Writer} identity under which this session may upload. Otherwise, proposes
   * this leader's identity, unless a proposal is pending.
   */
  boolean poll(Writer.Registry registry, NodeStatus now) {
    polls++;
    Writer proposed = candidate(now.term());
    List<Writer> writers = registry.writers();
    boolean isEnding =
        !now.isLeader() || (polls > POLLS_BEFORE_FLUSH && session.archiver.isFlushRequested());
    if (!writers.isEmpty()
        && (writers.get(writers.size() - 1).term() >= session.term || isEnding)) {
      session.archiver.onOutcome(REGISTER, null);
      settled = List.copyOf(writers);
      return true;
    }
    if (polls % POLLS_PER_REPORT == 0) {
      session.archiver.onOutcome(
          REGISTER, new IOException(proposal.getNow("no majority has responded")));
    }
    if (now.isLeader() && proposal.isDone()) {
      proposal =
          registry
              .add(proposed)
              .handle((result, failure) ->
                  String.valueOf(failure == null ? result : UploadSession.cause(failure)));
    }
    return false;
  }
}
