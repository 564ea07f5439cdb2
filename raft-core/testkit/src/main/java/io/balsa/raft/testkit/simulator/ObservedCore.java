package io.balsa.raft.testkit.simulator;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.GroupId;
import io.balsa.raft.protocol.ApplyRange;
import io.balsa.raft.protocol.CoreObserver;
import io.balsa.raft.protocol.CoreStatus;
import io.balsa.raft.protocol.Input;
import io.balsa.raft.protocol.ProposalDecision;
import io.balsa.raft.protocol.ProtocolPrinter;
import io.balsa.raft.protocol.RaftCore;
import io.balsa.raft.protocol.ReadDecision;
import io.balsa.raft.protocol.Ready;
import io.balsa.raft.testkit.invariant.Invariants;
import io.balsa.raft.testkit.invariant.PropertyViolation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Shows the steps of the default group's core to the trace and the invariants, and checks that it decides each request once. */
final class ObservedCore implements CoreObserver {
  private final Incarnation life;
  private final Simulation<?> simulation;
  private final SimNode<?> node;
  private final Invariants invariants;
  private final AppendLimits appends;
  private final LogRetention retention = new LogRetention();
  private final Set<Long> undecidedProposals = new HashSet<>();

  /** The commit index of the whole cluster at the start of each read. */
  private final Map<Long, Long> undecidedReads = new HashMap<>();

  private @Nullable CoreEvents events;
  private long acceptedThrough;

  ObservedCore(Incarnation life) {
    this.life = life;
    this.simulation = life.simulation();
    this.node = life.node();
    this.invariants = simulation.invariants();
    this.appends = new AppendLimits(simulation, node);
  }

  boolean hasUndecided() {
    return !undecidedProposals.isEmpty() || !undecidedReads.isEmpty();
  }

  /** Returns the highest index at which a leader has accepted a proposal of this process. */
  long acceptedThrough() {
    return acceptedThrough;
  }

  @Override
  public void onRestored(GroupId group, RaftCore core) {
    if (group.equals(GroupId.DEFAULT)) {
      life.pass(CrashPoint.RECOVERY_ENDS);
      events = new CoreEvents(life, core, undecidedProposals::contains);
      node.log().onCoreRestored();
      node.setStatus(core.status());
      life.observe(() -> invariants.onStarted(node));
    }
  }

  @Override
  public void onInput(GroupId group, Input input) {
    if (group.equals(GroupId.DEFAULT)) {
      life.observe(() -> check(input));
    }
  }

  @Override
  public void onReady(GroupId group, CoreStatus status, Ready ready) {
    if (group.equals(GroupId.DEFAULT)) {
      life.observe(() -> check(status, ready));
    }
  }

  private void check(Input input) {
    simulation.trace().note(node.id().value(), () -> "<- " + ProtocolPrinter.input(input));
    if (input instanceof Input.Propose propose) {
      for (int i = 0; i < propose.commands().size(); i++) {
        undecidedProposals.add(propose.firstProposalId() + i);
      }
    } else if (input instanceof Input.ChangeMembership change) {
      undecidedProposals.add(change.proposalId());
      simulation.memberships().onDecided(change.change());
    } else if (input instanceof Input.ReadBarrier read) {
      undecidedReads.put(read.readId(), invariants.committed().lastIndex());
    } else if (input instanceof Input.Persisted persisted) {
      node.log().onReported(persisted.persistId());
    } else if (input instanceof Input.Received received) {
      onReceived(received.message());
    }
    appends.onInput(input);
    retention.onInput(input);
    Objects.requireNonNull(events).onInput(input);
  }

  private void check(CoreStatus status, Ready ready) {
    if (!ready.isEmpty()) {
      simulation
          .trace()
          .note(
              node.id().value(), () -> "   " + String.join("\n   ", ProtocolPrinter.ready(ready)));
    }
    simulation
        .trace()
        .mix(status.term() << 40 ^ status.last().index() << 20 ^ status.commitIndex());
    CoreStatus before = node.status();
    node.setStatus(status);
    invariants.onReady(node, ready);
    simulation.changes().onReady(node, ready);
    ready.persist().ifPresent(node.log()::onSubmitted);
    invariants.onStepped(node);
    simulation.changes().onStepped(node);
    appends.onReady(ready);
    retention.onReady(before, status, ready);
    ready.install().ifPresent(meta -> invariants.onInstalled(node, meta));
    ready.apply().ifPresent(this::checkApplied);
    ready.compact().ifPresent(node.cache()::compact);
    checkDecisions(ready);

    Objects.requireNonNull(events).onReady(before, ready);
  }

  private void onReceived(Message message) {
    if (simulation.swarm().leases()) {
      simulation.leases().onReceived(node.id(), message);
    }
  }

  private void checkApplied(ApplyRange range) {
    for (Entry entry : node.cache().entries(range.fromIndex(), range.throughIndex())) {
      invariants.onApplied(node, entry);
    }
  }

  private void checkDecisions(Ready ready) {
    for (ProposalDecision decision : ready.proposals()) {
      for (int i = 0; i < decision.count(); i++) {
        checkPending(undecidedProposals.remove(decision.firstProposalId() + i), decision);
      }
      if (decision instanceof ProposalDecision.Accepted accepted) {
        acceptedThrough =
            Math.max(acceptedThrough, accepted.first().index() + accepted.count() - 1);
      }
    }
    for (ReadDecision decision : ready.reads()) {
      long floor = undecidedReads.getOrDefault(decision.readId(), 0L);
      checkPending(undecidedReads.remove(decision.readId()) != null, decision);
      if (decision instanceof ReadDecision.Granted granted && granted.readIndex() < floor) {
        throw new PropertyViolation(
            "ReadIndexIsCurrent",
            node.id()
                + " decides "
                + granted
                + ", but "
                + floor
                + " was committed before the read began");
      }
    }
  }

  private void checkPending(boolean wasPending, Object decision) {
    if (!wasPending) {
      throw new PropertyViolation(
          "DecidedOnce", node.id() + " decides a request that isn't pending: " + decision);
    }
  }
}
