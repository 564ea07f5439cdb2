package io.balsa.raft.recipes;

import io.balsa.raft.session.SessionStateMachine.SessionListener;
import java.util.ArrayList;
import java.util.List;

/** The queue of a replicated lock. Only the apply thread changes it; any thread may read {@link #queue}. */
final class LockState implements LockOperations, Savable<LockState.Saved>, SessionListener {
  private volatile List<Ticket> queue = List.of();
  private long lastToken;

  /** The place of a process in the queue. The first ticket holds the lock. Tokens increase with each ticket. */
  record Ticket(long token, long session, long request) {}

  record Saved(long lastToken, List<Ticket> queue) {}

  @Override
  public void enqueue(Caller caller, long request) {
    List<Ticket> longer = new ArrayList<>(queue);
    longer.add(new Ticket(++lastToken, caller.session(), request));
    queue = List.copyOf(longer);
  }

  @Override
  public void release(long token) {
    queue = queue.stream().filter(ticket -> ticket.token() != token).toList();
  }

  @Override
  public void onSessionEnded(long session) {
    queue = queue.stream().filter(ticket -> ticket.session() != session).toList();
  }

  List<Ticket> queue() {
    return queue;
  }

  @Override
  public Saved save() {
    return new Saved(lastToken, queue);
  }

  @Override
  public void load(Saved saved) {
    lastToken = saved.lastToken();
    queue = List.copyOf(saved.queue());
  }
}
