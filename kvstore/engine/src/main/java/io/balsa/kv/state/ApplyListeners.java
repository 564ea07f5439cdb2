package io.balsa.kv.state;

import io.balsa.kv.proto.command.TokenIssue;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.rows.LeaseRecord;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** The listeners of a state machine, notified in the order in which they were added. Thread-safe. */
final class ApplyListeners implements ApplyListener {
  private final List<ApplyListener> listeners = new CopyOnWriteArrayList<>();

  void add(ApplyListener listener) {
    listeners.add(listener);
  }

  private void notifyEach(Consumer<ApplyListener> notification) {
    listeners.forEach(notification);
  }

  @Override
  public void onApplied(List<RevisionEvents> revisions, long revision) {
    notifyEach(listener -> listener.onApplied(revisions, revision));
  }

  @Override
  public void onCompacted(long revision) {
    notifyEach(listener -> listener.onCompacted(revision));
  }

  @Override
  public void onLeaseGranted(LeaseRecord lease, boolean replaces) {
    notifyEach(listener -> listener.onLeaseGranted(lease, replaces));
  }

  @Override
  public void onLeaseRevoked(long id) {
    notifyEach(listener -> listener.onLeaseRevoked(id));
  }

  @Override
  public void onTokenIssued(TokenIssue token) {
    notifyEach(listener -> listener.onTokenIssued(token));
  }

  @Override
  public void onRestored() {
    notifyEach(ApplyListener::onRestored);
  }
}
