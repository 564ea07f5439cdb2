package io.balsa.kv.backup;

import io.balsa.kv.proto.Event;
import io.balsa.kv.proto.WatchResponse;
import io.balsa.kv.proto.command.FollowedChanges;
import io.balsa.kv.proto.command.FollowedRevision;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * Divides a sequence of events among the commands of a standby cluster (decision 22). The events between two calls of
 * {@link #commit} become visible together, however many commands they take. Not thread-safe.
 */
public final class FollowedBatch {
  /** The usual size of a decoded command; less than the default of {@code --max-request-bytes}. */
  public static final int BYTES = 1 << 20;

  /** The approximate heap size of a lease in a decoded command. */
  public static final int LEASE_BYTES = 128;

  /** The approximate heap size of a decoded event without its key and value. */
  private static final int EVENT_BYTES = 256;

  private final int bytesMax;
  private final Consumer<FollowedChanges.Builder> standby;

  /** The revisions since the last commit, each with the events that aren't sent yet. */
  private final Deque<FollowedRevision.Builder> open = new ArrayDeque<>();

  private FollowedChanges.Builder command = FollowedChanges.newBuilder();
  private long bytes;

  /**
   * @param bytesMax the size of a command; a single event may exceed it
   * @param standby must apply the commands in order. If it throws, this batch must not be used again
   */
  public FollowedBatch(int bytesMax, Consumer<FollowedChanges.Builder> standby) {
    this.bytesMax = bytesMax;
    this.standby = standby;
  }

  /** Adds the next event of the source. Sends a command first if the event doesn't fit. */
  public void add(Event event) {
    reserve(EVENT_BYTES + event.getSerializedSize());
    if (beginsRevision(event)) {
      open.add(FollowedRevision.newBuilder().setRevision(event.getKv().getModRevision()));
    }
    open.getLast().addEvents(event);
  }

  /** Adds the events of a watch on all keys, and commits each revision that is known to be complete. */
  public void add(WatchResponse response) {
    for (Event event : response.getEventsList()) {
      if (beginsRevision(event)) {
        commit();
      }
      add(event);
    }
    if (!response.getFragment()) {
      commit();
    }
  }

  private boolean beginsRevision(Event event) {
    return open.isEmpty() || open.getLast().getRevision() != event.getKv().getModRevision();
  }

  /** Makes room in the next command, by sending the current one if necessary. */
  void reserve(long moreBytes) {
    if (bytes > 0 && moreBytes > 0 && bytes + moreBytes > bytesMax) {
      send();
    }
    bytes += moreBytes;
  }

  /** Marks all added events to become visible with the next command. They must end with a complete revision. */
  void commit() {
    open.forEach(command::addRevisions);
    open.clear();
  }

  /** Returns whether committed revisions wait for {@link #send}. */
  public boolean hasRevisions() {
    return command.getRevisionsCount() > 0;
  }

  /** Sends a command with the committed revisions, which also stages all later events. */
  public void send() {
    for (FollowedRevision.Builder piece : open) {
      if (piece.getEventsCount() > 0) {
        command.addStaged(piece);
        piece.setOffset(piece.getOffset() + piece.getEventsCount()).clearEvents();
      }
    }
    standby.accept(command);
    command = FollowedChanges.newBuilder();
    bytes = 0;
  }
}
