package io.balsa.raft.objects;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Proxies.Encoded;
import io.balsa.raft.server.RaftGroup;
import io.balsa.raft.session.RaftSession;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The session in which a task has first named its {@link Caller}. If this session expires, others can do the work of the task,
 * so its further commands must fail instead of using the next session. Thread-safe.
 */
final class TaskSession {
  private final RaftGroup group;
  private volatile @Nullable RaftSession<Bytes> bound;

  TaskSession(RaftGroup group) {
    this.group = group;
  }

  CompletableFuture<Bytes> propose(Encoded call, Duration timeout) {
    RaftSession<Bytes> session = bound;
    if (session != null) {
      return session.propose(call.inSession(session.id()));
    }
    return call.operation().hasCaller()
        ? group.proposeInSession(tried -> bind(tried, call), timeout)
        : group.propose(call.inSession(0), timeout);
  }

  private Bytes bind(RaftSession<Bytes> session, Encoded call) {
    bound = session;
    return call.inSession(session.id());
  }

  /** Ends the session, so that the object gives this process's work to others. The group opens a new one. */
  void end() {
    var unused = Optional.ofNullable(bound).map(RaftSession::close);
  }
}
