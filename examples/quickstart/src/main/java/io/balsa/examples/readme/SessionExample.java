package io.balsa.examples.readme;

import io.balsa.examples.readme.EmbeddingExample.Counter;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.session.RaftSession;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.session.SessionStateMachine;
import io.balsa.raft.session.SessionStateMachine.ResultCodec;

/** The counter of {@link EmbeddingExample} with exactly-once commands. docs/library/members.md quotes it. */
public final class SessionExample {
  private SessionExample() {}

  // example:session
  /** Wraps the counter in a table of sessions and their results. Start all nodes with this state machine. */
  public static SessionStateMachine<Long> remembering(Counter counter) {
    return new SessionStateMachine<>(counter, ResultCodec.LONG);
  }

  /** Adds each amount exactly once, even if leaders fail or responses are lost. */
  public static long addAll(RaftNode<SessionResult<Long>> node, long... amounts) {
    RaftSession<Long> session = RaftSession.open(node).join();
    long total = 0;
    for (long amount : amounts) {
      total = session.propose(Bytes.ofLong(amount)).join(); // retries until the outcome is known
    }
    session.close().join();
    return total;
  }
  // example:end
}
