package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.Participation;
import io.balsa.raft.model.Role;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.ReadDecision;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.protocol.Send;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/** Recognizes the situations in a core's steps that are counted ({@link Coverage}) or are crash points. */
final class CoreEvents {
  private final Incarnation life;
  private final Simulation<?> simulation;
  private final RaftCore core;
  private final LongPredicate isUndecided;
  private final Set<NodeId> snapshotReceivers = new HashSet<>();

  // The following fields describe the current iteration of the event loop.
  private Optional<NodeId> transferTarget = Optional.empty();
  private Optional<Coverage> wakeUp = Optional.empty();
  private long leaseRead;

  /** @param isUndecided tells whether the proposal with an id waits for its decision */
  CoreEvents(Incarnation life, RaftCore core, LongPredicate isUndecided) {
    this.life = life;
    this.simulation = life.simulation();
    this.core = core;
    this.isUndecided = isUndecided;
  }

  void onInput(Input input) {
    life.pass(CrashPoint.INPUT_RECEIVED);
    if (core.isQuiescent()) {
      wakeUp = wokenBy(input);
    }
    if (input instanceof Input.Received received) {
      countLateResponse(received.message());
    } else if (input instanceof Input.ReadBarrier read && read.byLease()) {
      leaseRead = read.readId();
    } else if (input instanceof Input.Identified host) {
      countIf(
          !host.founders().isEmpty()
              && !host.founders().keySet().containsAll(simulation.initial().voters()),
          Coverage.STARTED_BY_MAJORITY);
    } else if (input instanceof Input.Persisted) {
      life.pass(CrashPoint.DURABLE_REPORTED);
    } else if (input instanceof Input.Applied) {
      life.pass(CrashPoint.APPLIED_REPORTED);
    } else if (input instanceof Input.SnapshotTaken) {
      simulation.reached(Coverage.SNAPSHOT_TAKEN);
      life.pass(CrashPoint.SNAPSHOT_REPORTED);
    } else if (input instanceof Input.SnapshotSent sent) {
      simulation.reached(Coverage.SNAPSHOT_SENT);
      snapshotReceivers.remove(sent.peer());
    } else if (input instanceof Input.SnapshotFailed failed) {
      simulation.reached(Coverage.SNAPSHOT_FAILED);
      snapshotReceivers.remove(failed.peer());
    } else if (input instanceof Input.SnapshotReceived snapshot) {
      countIf(
          !core.leader().equals(Optional.of(snapshot.from())), Coverage.SNAPSHOT_OUTLIVED_LEADER);
      life.pass(CrashPoint.RECEIVED_REPORTED);
    }
  }

  private static Optional<Coverage> wokenBy(Input input) {
    if (input instanceof Input.Propose) {
      return Optional.of(Coverage.WOKEN_BY_PROPOSAL);
    } else if (input instanceof Input.ReadBarrier) {
      return Optional.of(Coverage.WOKEN_BY_READ);
    } else if (input instanceof Input.PeerSilent) {
      return Optional.of(Coverage.WOKEN_BY_SILENT_HOST);
    } else if (input instanceof Input.PeerUnreachable) {
      return Optional.of(Coverage.WOKEN_BY_DEAD_HOST);
    } else if (input instanceof Input.Wake) {
      return Optional.of(Coverage.WOKEN_BY_RESTART_OR_CLOSE);
    }
    boolean election =
        input instanceof Input.Received received
            && (received.message() instanceof Message.PreVoteRequest
                || received.message() instanceof Message.VoteRequest);
    return election ? Optional.of(Coverage.WOKEN_BY_ELECTION) : Optional.empty();
  }

  private void countLateResponse(Message message) {
    if (message.term() >= core.term()) {
      return;
    }
    if (message instanceof Message.ProposeAccepted answer) {
      countIf(isUndecided.test(answer.firstProposalId()), Coverage.WRITE_ACCEPTED_LATE);
    } else if (message instanceof Message.ProposeRejected answer) {
      countIf(isUndecided.test(answer.firstProposalId()), Coverage.WRITE_REFUSED_LATE);
    }
  }

  void onReady(CoreStatus before, Ready ready) {
    CoreStatus status = life.node().status();
    countEffects(ready);
    if (before.quiescent() && !status.quiescent()) {
      wakeUp.ifPresent(simulation::reached);
    }
    countIf(status.quiescent() && !before.quiescent(), Coverage.QUIESCED);
    if (before.participation() != status.participation()) {
      countParticipation(before.participation(), status);
    }
    if (before.role() == Role.LEADER && status.role() != Role.LEADER) {
      countTransfer(status, ready);
    }
    transferTarget = core.transferTarget();
    if (before.role() != status.role()) {
      countIf(status.role() == Role.LEADER, Coverage.LEADER);
      life.pass(
          switch (status.role()) {
            case LEADER -> CrashPoint.ELECTION_WON;
            case CANDIDATE -> CrashPoint.ELECTION_STARTED;
            default -> CrashPoint.STEPPED_DOWN;
          });
    }
    if (status.commitIndex() > before.commitIndex()) {
      countWitnessCommit(status);
      life.pass(CrashPoint.COMMIT_ADVANCED);
    }
    if (ready.persist().isPresent()) {
      life.pass(CrashPoint.STEPPED_NOT_WRITTEN);
    }
  }

  private void countEffects(Ready ready) {
    // A read that is granted in the iteration in which it began has used the lease, because it
    // hasn't waited for another node.
    for (ReadDecision read : ready.reads()) {
      if (read instanceof ReadDecision.Granted && read.readId() == leaseRead) {
        simulation.reached(Coverage.READ_BY_LEASE);
        simulation.leases().onGranted(life.node().status());
      }
    }
    leaseRead = 0;
    for (Send send : ready.sends()) {
      if (send instanceof Send.SendSnapshot && snapshotReceivers.add(send.to())) {
        countIf(snapshotReceivers.size() > 1, Coverage.SNAPSHOTS_AT_ONCE);
      }
    }
    countIf(ready.install().isPresent(), Coverage.SNAPSHOT_INSTALLED);
  }

  private void countParticipation(Participation before, CoreStatus status) {
    if (status.participation() == Participation.REMOVED) {
      simulation.reached(Coverage.REMOVAL_DETECTED);
    } else if (before == Participation.REMOVED) {
      simulation.reached(Coverage.REMOVED_NODE_RETURNED);

    } else if (status.participation() == Participation.MEMBER) {
      if (life.node().hasLostDisk()) {
        simulation.reached(Coverage.DISK_LOST_NODE_READMITTED);

      } else if (status.term() > 0 && status.membership().membership().isVoter(status.self())) {
        simulation.reached(Coverage.LATE_VOTER_ADMITTED);
      }
    }
  }

  /** Counts the end of a leadership if a request or the leader's slow disk has caused it. */
  private void countTransfer(CoreStatus status, Ready ready) {
    if (transferTarget.isPresent()) {
      simulation.reached(Coverage.TRANSFER_ENDED_IN_ELECTION);
      Membership membership = status.membership().membership();
      countIf(
          membership.priority(transferTarget.get()) > membership.priority(status.self()),
          Coverage.TRANSFER_TO_HIGHER_PRIORITY);
    } else if (status.persistedIndex() < status.last().index()) {
      countIf(
          ready.sends().stream().anyMatch(CoreEvents::isTimeoutNow),
          Coverage.TRANSFER_DUE_TO_SLOW_DISK);
    }
  }

  private static boolean isTimeoutNow(Send send) {
    return send instanceof Send.Deliver deliver && deliver.message() instanceof Message.TimeoutNow;
  }

  private void countWitnessCommit(CoreStatus status) {
    Membership membership = status.membership().membership();
    if (status.role() == Role.LEADER && !membership.witnesses().isEmpty()) {
      long dataCopies =
          membership.voters().stream()
              .filter(voter -> !membership.isWitness(voter))
              .filter(voter ->
                  status.matchIndex().getOrDefault(voter, status.last().index())
                      >= status.commitIndex())
              .count();
      countIf(dataCopies <= membership.voters().size() / 2, Coverage.COMMITTED_BY_WITNESS);
    }
  }

  private void countIf(boolean isReached, Coverage situation) {
    if (isReached) {
      simulation.reached(situation);
    }
  }
}
