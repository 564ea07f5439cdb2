package io.balsa.raft.testkit.careless;

import io.balsa.raft.RaftNode;
import io.balsa.raft.ReadMode;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Snapshot;
import io.balsa.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A state machine whose state is its history: the text of all its commands, such as {@code "A1 A4 B7 "}. */
final class Journal implements StateMachine<Bytes> {
  private final Machine machine;
  private final Site site;
  private String history = "";
  private @Nullable RaftNode<?> node;

  Journal(Machine machine) {
    this.machine = machine;
    this.site = machine.site;
  }

  void attach(RaftNode<?> opened) {
    node = opened;
  }

  String history() {
    return history;
  }

  boolean isRunning() {
    return node != null && !node.stopped().isDone();
  }

  CompletableFuture<String> read() {
    return Objects.requireNonNull(node).query(ReadMode.LINEARIZABLE, () -> history);
  }

  @Override
  public Bytes apply(EntryId id, Bytes command) {
    String text = command.toUtf8();
    site.lab.check(
        text.startsWith(site.name) || Integer.parseInt(text.substring(1).strip()) <= site.inherited,
        "CopyStaysApart",
        () -> machine + " applies " + text + "of another site");
    history += text;
    return Bytes.utf8(history);
  }

  /**
   * Provides a digest, so that the divergence check runs. A false alarm of that check is logged with an exception, which fails
   * the run.
   */
  @Override
  public Optional<LongSupplier> captureDigest(int finalized) {
    long digest = history.hashCode();
    return Optional.of(() -> digest);
  }

  @Override
  public Snapshot capture() {
    String captured = history;
    return out -> out.writeUTF(captured);
  }

  @Override
  public void restore(SnapshotMeta meta, DataInputStream in) throws IOException {
    String restored = in.readUTF();
    site.lab.check(
        restored.startsWith(history),
        "ReplicaKeepsHistory",
        () -> "a snapshot replaces [%s] by [%s] on %s".formatted(history, restored, machine));
    history = restored;
  }
}
