package io.balsa.raft.testkit.application;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.NodeStoppedException;
import io.balsa.raft.recipes.ReplicatedLock;
import io.balsa.raft.recipes.ReplicatedObjects;
import io.balsa.raft.session.SessionLimits;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.StateMachine;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A replica of a {@link ReplicatedLock}, whose clients acquire it, give up waiting, and release it. */
final class LockReplica extends Replica<SessionResult<Bytes>> {
  private static final int WAITERS_MAX = 3;

  private final SessionLimits limits;

  /** The tokens that the clients of all replicas have received. */
  private final SortedSet<Long> tokens;

  private @Nullable Client client;

  LockReplica(Group group, NodeId id, SessionLimits limits, SortedSet<Long> tokens) {
    super(group, id);
    this.limits = limits;
    this.tokens = tokens;
  }

  private Client client() {
    return Objects.requireNonNull(client);
  }

  @Override
  StateMachine<SessionResult<Bytes>> recover() {
    client = new Client();
    return client.objects;
  }

  @Override
  void start() {
    node().start();
    var unused = client().objects.connect(node(), limits);
  }

  @Override
  Calls calls() {
    return client().calls;
  }

  @Override
  void work() {
    if (client().waiters < WAITERS_MAX) {
      client().acquire();
    }
  }

  /** Each process must get the lock once more after the faults. */
  @Override
  Optional<String> unsettled() {
    if (client().isServed) {
      return calls().unsettled();
    }
    if (client().waiters == 0) {
      client().acquire();
    }
    return Optional.of(this + " doesn't get the lock (last failure: " + client().lastFailure + ")");
  }

  /** The objects of one node. */
  private final class Client {
    final ReplicatedObjects objects = new ReplicatedObjects();
    final ReplicatedLock lock = objects.addLock("lock");
    final Calls calls = new Calls(stage, application().process, LockReplica.this.toString());
    int waiters;
    boolean isServed;
    @Nullable Throwable lastFailure;

    void acquire() {
      boolean isLast = !stage.isActive();
      isServed = false;
      waiters++;
      CompletableFuture<ReplicatedLock.Hold> acquired = lock.acquire();
      var unused =
          acquired.whenComplete(
              (hold, failure) -> {
                waiters--;
                lastFailure = failure;
              });
      calls.add(
          "acquire",
          acquired,
          RuntimeException.class,
          hold -> {
            isServed |= isLast;
            stage.world.reached("LOCK_ACQUIRED");
            stage.check(
                tokens.add(hold.token()),
                "OneHolder",
                "%s has received the used token %d",
                LockReplica.this,
                hold.token());
            stage.world.after(
                stage.random.nextLong(stage.elections(stage.isActive() && stage.oneIn(8) ? 10 : 1)),
                () -> release(hold));
          });
    }

    /** If another client has acquired the lock meanwhile, this one must learn that it has lost it. */
    private void release(ReplicatedLock.Hold hold) {
      if (tokens.last() > hold.token()) {
        stage.world.reached("LOCK_LOST");
        calls.add("Hold.lost", hold.lost(), NodeStoppedException.class, lost -> {});
      } else {
        hold.close();
      }
    }
  }
}
