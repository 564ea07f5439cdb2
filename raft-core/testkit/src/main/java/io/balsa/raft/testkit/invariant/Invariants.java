package io.balsa.raft.testkit.invariant;

import io.balsa.raft.message.Message;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.protocol.Ready;

/** Checks all properties of a cluster under test. The driver of the test must report every event to this class. */
public final class Invariants implements Property {
  /*
   * Each method calls the properties that override it. The simulator reports tens of thousands of events in each run,
   * and the compiler can inline these calls, but not a loop over a list of properties. InvariantsTest checks that no
   * call is missing.
   */
  private final LostDisks lostDisks = new LostDisks();
  private final TermsGrow termsGrow = new TermsGrow();
  private final ElectionSafety electionSafety = new ElectionSafety();
  private final AppendOnlyLeader appendOnlyLeader = new AppendOnlyLeader();
  private final LogMatching logMatching = new LogMatching();
  private final LeaderCompleteness leaderCompleteness;

  /** The following properties use the committed log, which must therefore process each event first. */
  private final CommittedLog committed = new CommittedLog(lostDisks);

  private final CommittedOnQuorum committedOnQuorum;
  private final CandidateCompleteness candidateCompleteness;
  private final CommittedStays committedStays;
  private final MembershipSteps membershipSteps = new MembershipSteps();
  private final StateMachineSafety stateMachineSafety;
  private final AppliedIsDurable appliedIsDurable = new AppliedIsDurable();
  private final MatchIsDurable matchIsDurable;
  private final CommitGrows commitGrows = new CommitGrows();
  private final AppliedGrows appliedGrows = new AppliedGrows();
  private final BoundsOrdered boundsOrdered = new BoundsOrdered();
  private final SnapshotCoversBase snapshotCoversBase = new SnapshotCoversBase();
  private final VoteOnce voteOnce = new VoteOnce();
  private final NothingSentBeforeDurable nothingSentBeforeDurable = new NothingSentBeforeDurable();
  private final WitnessRules witnessRules;
  private final BlankVoterNotAdmitted blankVoterNotAdmitted = new BlankVoterNotAdmitted(committed);
  private final TimeGrows timeGrows = new TimeGrows(committed);
  private final ConsistentResponses consistentResponses = new ConsistentResponses();

  public Invariants(ClusterView cluster) {
    leaderCompleteness = new LeaderCompleteness(committed);
    committedOnQuorum = new CommittedOnQuorum(cluster, committed);
    candidateCompleteness = new CandidateCompleteness(cluster, committed);
    committedStays = new CommittedStays(cluster, committed);
    stateMachineSafety = new StateMachineSafety(committed);
    witnessRules = new WitnessRules(cluster, committed);
    matchIsDurable = new MatchIsDurable(cluster, lostDisks);
  }

  /** Returns the log of the entries that have been committed so far. */
  public CommittedLog committed() {
    return committed;
  }

  @Override
  public void onStarted(NodeView node) {
    termsGrow.onStarted(node);
    logMatching.onStarted(node);
    stateMachineSafety.onStarted(node);
    commitGrows.onStarted(node);
    appliedGrows.onStarted(node);
    boundsOrdered.onStarted(node);
    snapshotCoversBase.onStarted(node);
  }

  @Override
  public void onReady(NodeView node, Ready ready) {
    appendOnlyLeader.onReady(node, ready);
    logMatching.onReady(node, ready);
    committedStays.onReady(node, ready);
    membershipSteps.onReady(node, ready);
    boundsOrdered.onReady(node, ready);
  }

  @Override
  public void onStepped(NodeView node) {
    termsGrow.onStepped(node);
    electionSafety.onStepped(node);
    leaderCompleteness.onStepped(node);
    committed.onStepped(node);
    committedOnQuorum.onStepped(node);
    candidateCompleteness.onStepped(node);
    committedStays.onStepped(node);
    matchIsDurable.onStepped(node);
    commitGrows.onStepped(node);
    appliedGrows.onStepped(node);
    boundsOrdered.onStepped(node);
    snapshotCoversBase.onStepped(node);
    voteOnce.onStepped(node);
    witnessRules.onStepped(node);
  }

  @Override
  public void onDurable(NodeView node, PersistBatch batch) {
    termsGrow.onDurable(node, batch);
    committedStays.onDurable(node, batch);
    snapshotCoversBase.onDurable(node, batch);
    voteOnce.onDurable(node, batch);
    timeGrows.onDurable(node, batch);
  }

  @Override
  public void onSent(NodeView from, NodeId to, Message message) {
    voteOnce.onSent(from, to, message);
    nothingSentBeforeDurable.onSent(from, to, message);
    witnessRules.onSent(from, to, message);
    blankVoterNotAdmitted.onSent(from, to, message);
    consistentResponses.onSent(from, to, message);
  }

  @Override
  public void onApplied(NodeView node, Entry entry) {
    stateMachineSafety.onApplied(node, entry);
    appliedIsDurable.onApplied(node, entry);
  }

  @Override
  public void onInstalled(NodeView node, SnapshotMeta meta) {
    stateMachineSafety.onInstalled(node, meta);
  }

  @Override
  public void onWiped(NodeView node) {
    lostDisks.onWiped(node);
    termsGrow.onWiped(node);
    voteOnce.onWiped(node);
  }

  @Override
  public void onCrashed(NodeView node) {
    committedStays.onCrashed(node);
  }
}
