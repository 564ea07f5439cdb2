package io.balsa.kv.watch;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.CompactionRequest;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.state.ApplyListener;
import io.balsa.kv.state.KvStateConfig;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.Revisions;
import io.balsa.kv.state.history.CompactionConfig;
import io.balsa.kv.state.history.EventSource;
import io.balsa.kv.state.mvcc.RevisionEvents;
import io.balsa.kv.state.store.HeapStore;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Two real state machines: a leader that applies every command at once, and a follower that applies batches or restores
 * snapshots. The hub under test listens to the follower.
 */
final class StateMachineTestStore implements TestStore {
  private static final KvStateConfig CONFIG =
      KvStateConfig.DEFAULT.withCompaction(new CompactionConfig(50, Duration.ZERO));

  private final KvStateMachine leader = KvStateMachine.on(new HeapStore(), CONFIG);
  private final KvStateMachine follower = KvStateMachine.on(new HeapStore(), CONFIG);
  private final List<RevisionEvents> history = new ArrayList<>();
  private final Set<Long> compactions = new HashSet<>();

  /** Entries that the follower hasn't applied. */
  private final List<Entry> unapplied = new ArrayList<>();

  private long index;

  private boolean hasListener;

  StateMachineTestStore() {
    leader.addListener(
        new ApplyListener() {
          @Override
          public void onApplied(List<RevisionEvents> revisions, long revision) {
            revisions.forEach(events -> history.add(withPrevKvs(events)));
          }
        });
  }

  /** Adds the previous values, which can't be compacted yet. */
  private RevisionEvents withPrevKvs(RevisionEvents events) {
    return Revisions.read(leader.events(), events.revision(), events.revision(), true).get(0);
  }

  @Override
  public EventSource source() {
    return follower.events();
  }

  @Override
  public void write(Map<String, Optional<String>> changes) {
    append(KvCommand.newBuilder().setTxn(txn(changes)));
  }

  private void append(KvCommand.Builder command) {
    EntryId id = new EntryId(1, ++index);
    Entry entry = Entry.command(id, CommandCodec.encode(command));
    var _ = leader.applyAll(List.of(entry), id);
    unapplied.add(entry);
  }

  private static TxnRequest txn(Map<String, Optional<String>> changes) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    changes.forEach((key, value) -> {
      ByteString bytes = ByteString.copyFromUtf8(key);
      if (value.isPresent()) {
        txn.addSuccessBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(bytes)
                    .setValue(ByteString.copyFromUtf8(value.get())));
      } else {
        txn.addSuccessBuilder()
            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes));
      }
    });
    return txn.build();
  }

  private void addListener(WatchHub hub) {
    if (!hasListener) {
      hasListener = true;
      follower.addListener(hub);
    }
  }

  @Override
  public void deliver(WatchHub hub) {
    addListener(hub);
    if (!unapplied.isEmpty()) {
      var _ = follower.applyAll(List.copyOf(unapplied), unapplied.get(unapplied.size() - 1).id());
      unapplied.clear();
    }
  }

  @Override
  public void restore(List<Map<String, Optional<String>>> changes, WatchHub hub) {
    addListener(hub);
    changes.forEach(this::write);
    unapplied.clear();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (var snapshot = leader.capture()) {
      snapshot.writeTo(new DataOutputStream(bytes));
      follower.restore(
          new SnapshotMeta(leader.lastApplied(), SnapshotMeta.NONE.membership()),
          new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Compacts the leader immediately; the follower learns of the compaction when it applies the entry. */
  @Override
  public void compact(long revision) {
    compactions.add(revision);
    append(
        KvCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
    while (follower.compactStep()) {
      var _ = leader.compactStep();
    }
  }

  @Override
  public Set<Long> compactions() {
    return compactions;
  }

  @Override
  public List<RevisionEvents> history() {
    return List.copyOf(history);
  }

  @Override
  public void close() {
    leader.close();
    follower.close();
  }
}
