package io.balsa.raft.server.host;

import io.balsa.raft.model.Membership;
import io.balsa.raft.retry.Backoff;
import io.balsa.raft.server.host.ReplicaEffect.Erase;
import io.balsa.raft.server.host.ReplicaEffect.Load;
import io.balsa.raft.server.host.ReplicaEffect.LogRefusal;
import io.balsa.raft.server.host.ReplicaEffect.Prepare;
import io.balsa.raft.server.host.ReplicaEffect.ReadHistory;
import io.balsa.raft.server.host.ReplicaEffect.RecordDamage;
import io.balsa.raft.server.host.ReplicaEffect.RecordDeleted;
import io.balsa.raft.server.host.ReplicaEffect.RetryAfter;
import io.balsa.raft.server.host.ReplicaEffect.Rewrite;
import io.balsa.raft.server.host.ReplicaEffect.Start;
import io.balsa.raft.server.host.ReplicaEffect.StartProbe;
import io.balsa.raft.server.host.ReplicaEffect.Stop;
import io.balsa.raft.server.host.ReplicaEffect.StopProbe;
import io.balsa.raft.server.host.ReplicaEvent.Aborted;
import io.balsa.raft.server.host.ReplicaEvent.Close;
import io.balsa.raft.server.host.ReplicaEvent.DamageFound;
import io.balsa.raft.server.host.ReplicaEvent.DamageSeen;
import io.balsa.raft.server.host.ReplicaEvent.Delete;
import io.balsa.raft.server.host.ReplicaEvent.Deleted;
import io.balsa.raft.server.host.ReplicaEvent.Disposal;
import io.balsa.raft.server.host.ReplicaEvent.GiveUp;
import io.balsa.raft.server.host.ReplicaEvent.GroupDeleted;
import io.balsa.raft.server.host.ReplicaEvent.Inspect;
import io.balsa.raft.server.host.ReplicaEvent.Inspected;
import io.balsa.raft.server.host.ReplicaEvent.Loaded;
import io.balsa.raft.server.host.ReplicaEvent.Prepared;
import io.balsa.raft.server.host.ReplicaEvent.QuorumConfirmed;
import io.balsa.raft.server.host.ReplicaEvent.Recover;
import io.balsa.raft.server.host.ReplicaEvent.RepairAllowed;
import io.balsa.raft.server.host.ReplicaEvent.RepairRefused;
import io.balsa.raft.server.host.ReplicaEvent.Request;
import io.balsa.raft.server.host.ReplicaEvent.Retry;
import io.balsa.raft.server.host.ReplicaEvent.StillNeeded;
import io.balsa.raft.server.host.ReplicaEvent.Stopped;
import io.balsa.raft.server.host.ReplicaState.Closed;
import io.balsa.raft.server.host.ReplicaState.Closing;
import io.balsa.raft.server.host.ReplicaState.Damaged;
import io.balsa.raft.server.host.ReplicaState.Deleting;
import io.balsa.raft.server.host.ReplicaState.Failed;
import io.balsa.raft.server.host.ReplicaState.Failure;
import io.balsa.raft.server.host.ReplicaState.Inspecting;
import io.balsa.raft.server.host.ReplicaState.Open;
import io.balsa.raft.server.host.ReplicaState.Opening;
import io.balsa.raft.server.host.ReplicaState.Preparing;
import io.balsa.raft.server.host.ReplicaState.Recovering;
import io.balsa.raft.server.host.ReplicaState.Repair;
import io.balsa.raft.server.stored.Damage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * All that a process knows about its replica of one group, and the rules by which that changes. Pure: {@link Replicas} feeds in
 * the events, and runs the effects.
 *
 * @param name the group's name; empty until the replica is first opened
 * @param hadCaughtUp whether the replica had caught up before this process closed it
 * @param memoryFailures how often it has run out of memory
 */
record ReplicaLife(ReplicaState state, String name, boolean hadCaughtUp, int memoryFailures) {
  static final ReplicaLife INITIAL = new ReplicaLife(Closed.UNINSPECTED, "", false, 0);

  /** Another group may have filled the heap, so the host tries again. The pause doubles, in case it was this group. */
  private static final Backoff MEMORY_BACKOFF =
      new Backoff(Duration.ofSeconds(10), Duration.ofSeconds(600));

  private static final Duration ARCHIVE_PAUSE = Duration.ofSeconds(10);

  /** A copy that doesn't fit fills the disk for a moment, which delays all groups. */
  private static final Duration COPY_PAUSE = Duration.ofMinutes(1);

  record Step(ReplicaLife life, List<ReplicaEffect> effects) {
    private Step after(ReplicaEffect first) {
      return new Step(life, Stream.concat(Stream.of(first), effects.stream()).toList());
    }
  }

  /** @throws IllegalStateException if the event can't occur in this state */
  Step on(ReplicaEvent event) {
    return switch (state) {
      case Closed closed -> whenClosed(closed, event);
      case Preparing preparing -> whenPreparing(preparing, event);
      case ReplicaState.Building _ -> whenBuilding(event);
      case Opening _ -> whenOpening(event);
      case Open open -> whenOpen(open.replica(), event);
      case Closing closing -> whenClosing(closing, event);
      case Recovering recovering -> whenRecovering(recovering, event);
      case Inspecting _ -> whenInspecting(event);
      case Deleting _ -> whenDeleting(event);
      case Failed failed -> whenFailed(failed.failure(), event);
      case Damaged damaged -> whenDamaged(damaged, event);
    };
  }

  /** Returns whether the replica serves, or may soon, so that no other group's replica can have its name. */
  boolean usesName() {
    return state.opened().isPresent() || state instanceof Preparing || state instanceof Opening;
  }

  private Step whenClosed(Closed closed, ReplicaEvent event) {
    return switch (event) {
      case ReplicaEvent.Open open -> {
        ReplicaLife named = new ReplicaLife(state, open.name(), hadCaughtUp, memoryFailures);
        yield open.preparation()
            .map(first -> named.to(new Preparing(open.initial()), new Prepare(first)))
            .orElseGet(() -> named.load(open.initial()));
      }
      case GroupDeleted _ -> to(state, new RecordDeleted());
      case ReplicaEvent.Build(var preparation) ->
          to(new ReplicaState.Building(), new Prepare(preparation));
      case Inspect _ when closed.committed().isEmpty() -> to(new Inspecting(), new ReadHistory());
      case Delete(Disposal disposal) -> to(new Deleting(), new Erase(disposal));
      default -> ignore(event);
    };
  }

  private Step whenPreparing(Preparing preparing, ReplicaEvent event) {
    return switch (event) {
      case Prepared _ -> load(preparing.initial());
      case ReplicaEvent.Failed(Failure failure) -> fail(failure);
      case Aborted _ -> to(Closed.UNINSPECTED);
      default -> ignore(event);
    };
  }

  private Step whenBuilding(ReplicaEvent event) {
    return event instanceof Prepared || event instanceof Aborted
        ? to(Closed.UNINSPECTED)
        : ignore(event);
  }

  private Step whenOpening(ReplicaEvent event) {
    return switch (event) {
      case Loaded(Replica replica, Runnable start) -> to(new Open(replica), new Start(start));
      case ReplicaEvent.Failed(Failure failure) -> fail(failure);
      case DamageFound(Damage damage) ->
          to(new Damaged(damage, Optional.empty(), new Repair.Due()));
      case Aborted _ -> to(Closed.UNINSPECTED);
      default -> ignore(event);
    };
  }

  private Step whenOpen(Replica replica, ReplicaEvent event) {
    return switch (event) {
      case ReplicaEvent.Open _, Delete _, ReplicaEvent.Failed _ ->
          close(replica, Optional.of(event));
      case Close _ -> close(replica, Optional.empty());
      // Doesn't wait for the replica to close: its state machine may block for good.
      case GroupDeleted _ -> close(replica, Optional.empty()).after(new RecordDeleted());
      case GiveUp(Damage damage) ->
          close(replica, Optional.empty()).after(new RecordDamage(damage));
      case DamageSeen(Damage damage) ->
          to(new Damaged(damage, Optional.of(replica), new Repair.Due()), new RecordDamage(damage));
      case Recover(Runnable change) ->
          to(new Recovering(replica, false), new Rewrite(replica, change));
      default -> ignore(event);
    };
  }

  private Step whenClosing(Closing closing, ReplicaEvent event) {
    return switch (event) {
      case Stopped stopped -> {
        ReplicaLife closed =
            new ReplicaLife(
                Closed.UNINSPECTED, name, hadCaughtUp || stopped.hadCaughtUp(), memoryFailures);
        Step next = closing.next().map(closed::resume).orElseGet(() -> closed.to(closed.state));
        yield stopped.damage().map(damage -> next.after(new RecordDamage(damage))).orElse(next);
      }
      case GroupDeleted _ ->
          to(
              new Closing(closing.replica(), closing.next().filter(Delete.class::isInstance)),
              new RecordDeleted());
      case DamageSeen(Damage damage) -> to(state, new RecordDamage(damage));
      case Aborted _ -> to(new Open(closing.replica()));
      default -> ignore(event);
    };
  }

  private Step resume(ReplicaEvent next) {
    return next instanceof ReplicaEvent.Failed(Failure failure) ? fail(failure) : on(next);
  }

  private Step whenRecovering(Recovering recovering, ReplicaEvent event) {
    return switch (event) {
      case GroupDeleted _ -> to(new Recovering(recovering.replica(), true), new RecordDeleted());
      case DamageSeen(Damage damage) -> to(state, new RecordDamage(damage));
      case Loaded loaded when recovering.isDeleted() -> close(loaded.replica(), Optional.empty());
      // The stopped replica stays if it has found damage before it closed, and is repaired.
      case Stopped _ -> to(new Open(recovering.replica()));
      default -> whenOpening(event);
    };
  }

  private Step whenInspecting(ReplicaEvent event) {
    return switch (event) {
      case Inspected(History committed) -> to(new Closed(Optional.of(committed)));
      case Aborted _ -> to(Closed.UNINSPECTED);
      default -> ignore(event);
    };
  }

  private Step whenDeleting(ReplicaEvent event) {
    return switch (event) {
      case Deleted _ -> new Step(INITIAL, List.of());
      case StillNeeded _ -> load(Membership.NONE);
      case ReplicaEvent.Failed(Failure failure) -> fail(failure);
      case Aborted _ -> to(Closed.UNINSPECTED);
      default -> ignore(event);
    };
  }

  private Step whenFailed(Failure failure, ReplicaEvent event) {
    boolean lacksRoom = failure.kind() == Failure.Kind.NO_COPY;
    return switch (event) {
      case Retry retry when retry.failure().equals(failure) -> to(Closed.UNINSPECTED);
      // A new group may need the name while the purge waits.
      case GroupDeleted _, Delete(Disposal.Purged _) when lacksRoom ->
          to(state, new RecordDeleted());
      case GroupDeleted _, Delete _ when !lacksRoom -> in(Closed.UNINSPECTED).on(event);
      default -> ignore(event);
    };
  }

  private Step whenDamaged(Damaged damaged, ReplicaEvent event) {
    boolean isProbing = damaged.repair() instanceof Repair.Probing;
    return switch (event) {
      case DamageSeen(Damage damage) -> to(state, new RecordDamage(damage));
      case RepairAllowed _ when !isProbing ->
          repair(damaged, new Repair.Probing(), new StartProbe());
      case RepairRefused(String reason) when !isProbing ->
          damaged.repair() instanceof Repair.Refused
              ? to(state)
              : repair(damaged, new Repair.Refused(reason), new LogRefusal(reason));
      case QuorumConfirmed _ when isProbing ->
          leave(damaged, new Delete(new Disposal.Repaired(damaged.damage())));
      case GroupDeleted _, Delete _ -> leave(damaged, event);
      default -> ignore(event);
    };
  }

  private Step repair(Damaged damaged, Repair repair, ReplicaEffect effect) {
    return to(new Damaged(damaged.damage(), damaged.replica(), repair), effect);
  }

  private Step leave(Damaged damaged, ReplicaEvent event) {
    Step next =
        in(damaged.replica().<ReplicaState>map(Open::new).orElse(Closed.UNINSPECTED)).on(event);
    return damaged.repair() instanceof Repair.Probing ? next.after(new StopProbe()) : next;
  }

  private Step load(Membership initial) {
    return to(new Opening(), new Load(initial));
  }

  private Step close(Replica replica, Optional<ReplicaEvent> next) {
    return to(new Closing(replica, next), new Stop(replica));
  }

  private Step fail(Failure failure) {
    return switch (failure.kind()) {
      case LASTING, RESTORE -> to(new Failed(failure));
      case ARCHIVE_UNAVAILABLE -> pause(failure, ARCHIVE_PAUSE);
      case NO_COPY -> pause(failure, COPY_PAUSE);
      case OUT_OF_MEMORY -> {
        Duration pause = MEMORY_BACKOFF.pause(memoryFailures);
        String reason =
            "%s. The host was out of memory, and tries again after %d s"
                .formatted(failure.reason(), pause.toSeconds());
        yield new ReplicaLife(state, name, hadCaughtUp, memoryFailures + 1)
            .pause(new Failure(failure.kind(), reason), pause);
      }
    };
  }

  private Step pause(Failure failure, Duration pause) {
    return to(new Failed(failure), new RetryAfter(pause, failure));
  }

  private Step ignore(ReplicaEvent event) {
    if (event instanceof Request) {
      return to(state);
    }
    throw new IllegalStateException(
        "the replica of %s can't take the event %s while it is %s"
            .formatted(name, event.getClass().getSimpleName(), state.getClass().getSimpleName()));
  }

  private Step to(ReplicaState next, ReplicaEffect... effects) {
    return new Step(in(next), List.of(effects));
  }

  private ReplicaLife in(ReplicaState next) {
    return new ReplicaLife(next, name, hadCaughtUp, memoryFailures);
  }
}
