package io.balsa.raft.testkit.application;

import io.balsa.raft.NodeStatus;
import io.balsa.raft.RaftNode;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.model.Participation;
import io.balsa.raft.spi.StateMachine;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One host's replica of a {@link Group}. The application opens and closes it at any time. */
abstract class Replica<R> {
  final Stage stage;
  final NodeId id;
  private final Group group;
  private @Nullable HostApplication application;
  private @Nullable RaftNode<R> node;
  private final Supplier<NodeStatus> status = () -> node().status();
  private boolean isOpen;

  /** The commit index that the node must know when it is opened next, without the help of a leader. */
  private long hintedIndex;

  /** Whether a deletion has returned, and the replica hasn't been opened since. */
  private boolean isDeleted;

  /** The term at the last deletion; 0 if there was none. */
  private long deletedInTerm;

  Replica(Group group, NodeId id) {
    this.stage = group.stage;
    this.group = group;
    this.id = id;
  }

  /** Returns the state machine with which the replica is opened next. */
  abstract StateMachine<R> recover();

  /** Starts the recovered node and its clients. */
  abstract void start();

  abstract Calls calls();

  /** Makes a call as a client. */
  abstract void work();

  /** Called when {@code close} has returned. */
  void onClosed() {}

  /** Deletes the durable state. */
  void deleteState() {}

  /** Returns for how long the state machine has been blocking, or 0. */
  long blockedNanos() {
    return 0;
  }

  /** Describes what the clients of an open node still wait for. */
  abstract Optional<String> unsettled();

  final HostApplication application() {
    return Objects.requireNonNull(application);
  }

  final RaftNode<R> node() {
    return Objects.requireNonNull(node);
  }

  final boolean isOpen() {
    return isOpen && application().isRunning();
  }

  final void onStarted(HostApplication started) {
    application = started;
    isOpen = false;
    group.onStarted(this, started.host.identity().directory());
  }

  final void openSoon() {
    application().runBlocking(this::open);
  }

  private void open() {
    if (stage.phase() == Stage.Phase.ENDED) {
      return;
    }
    HostApplication owner = application();
    boolean returns = owner.host.deletedGroups().contains(group.id);
    stage.check(returns || !isDeleted, "DeletedStaysDeleted", "%s has lost its tombstone", this);
    isDeleted = false;
    if (returns) {
      deleteState();
      hintedIndex = 0;
      stage.world.reached("GROUP_RETURNED");
    }
    RaftNode<R> opened =
        owner.host.createGroup(group.id, recover(), returns ? Membership.NONE : group.initial());
    owner.process.checkAlive();
    boolean isBlank = opened.status().participation() == Participation.BLANK;
    stage.check(
        opened.status().term() >= deletedInTerm && (isBlank || !returns),
        "ReturnsBlank",
        "%s was deleted in term %d, but restarts with %s",
        this,
        deletedInTerm,
        opened.status());
    node = opened;
    note("is opened");
    stage.check(
        opened.status().commitIndex() >= hintedIndex,
        "ReplaysWithoutLeader",
        "%s knew that %d was committed, but restarts with %s",
        this,
        hintedIndex,
        opened.status());
    owner.statuses().add(status);
    opened.addListener(changed -> group.onStatus(this, changed));
    start();
    isOpen = true;

    opened.onFailure(failure -> {
      if (!(failure.getCause() instanceof InjectedException)) {
        owner.onFailure.accept(failure);
      } else if (node == opened) {
        close();
      }
    });
  }

  /** Records the current commit index, which the node must store before it stops, and must know when it is opened again. */
  final void expectCommitHint() {
    hintedIndex = node().status().commitIndex();
  }

  /** Closes the node, and opens it again later. */
  final void close() {
    stop(() -> node().close());
  }

  /** Deletes the replica, and lets it return later. */
  final void delete() {
    HostApplication owner = application();
    stop(() -> {
      note("is deleted");
      owner.host.deleteGroup(group.id);
      owner.process.checkAlive();
      isDeleted = true;
      deletedInTerm = node().status().term();
    });
  }

  private void stop(Runnable call) {
    if (!isOpen()) {
      return;
    }
    isOpen = false;
    group.onDisturbed(this);
    HostApplication owner = application();
    owner.runBlocking(() -> {
      note("is closed");
      long commitIndex = node().status().commitIndex();
      boolean isHealthy = stage.phase() == Stage.Phase.HEALTHY_HOSTS;
      call.run();
      owner.process.checkAlive();
      owner.statuses().remove(status);
      if (isHealthy && !node().stopped().isCompletedExceptionally()) {
        hintedIndex = commitIndex;
      }
      onClosed();
      stage.world.reached("GROUP_CLOSED");
      stage.world.after(
          stage.oneIn(2) ? 0 : stage.random.nextLong(stage.elections(10)),
          () -> owner.runBlocking(this::open));
    });
  }

  /** Removes the node from its group, and restarts it, as the application's process would. */
  final void leave() {
    RaftNode<R> leaving = node();
    application()
        .runBlocking(() -> {
          try {
            leaving.leave();
            stage.world.reached("GROUP_LEFT");
          } catch (IllegalStateException
              | IllegalArgumentException
              | CompletionException
              | NodeStoppedException e) {
            note("can't leave: " + e.getClass().getSimpleName());
          }
        });
    close();
  }

  final void note(String event) {
    stage.world.trace().note(id.value(), group.id + " " + event);
  }

  @Override
  public final String toString() {
    return id + "/" + group.id;
  }
}
