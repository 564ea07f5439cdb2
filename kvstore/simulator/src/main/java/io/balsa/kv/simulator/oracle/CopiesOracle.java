package io.balsa.kv.simulator.oracle;

import io.balsa.kv.engine.Engine;
import io.balsa.kv.simulator.member.MemberListener;
import io.balsa.kv.simulator.member.MemberProcess;
import io.balsa.kv.simulator.run.MemberLedger;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.raft.NodeStatus;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.Membership;
import io.balsa.raft.model.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks that acknowledged writes are on a majority of the listed voters, as decision 8 defines it, and no intact member is lost. */
public final class CopiesOracle implements Workload, MemberListener {
  private static final String PROPERTY = "WritesOnMajority";

  private final StoreRun run;
  private final MemberLedger ledger;
  private final Map<NodeId, Long> applied = new HashMap<>();
  private final Map<NodeId, MemberProcess> processes = new HashMap<>();

  public CopiesOracle(StoreRun run) {
    this.run = run;
    this.ledger = run.cluster().ledger();
    ledger.onChange(this::onChange);
    run.cluster().addListener(this);
    run.every(run.electionNanos() / 4, this::countCopies);
  }

  /**
   * Checks that a majority of the voters has stored the last committed entry. A voter whose data a fault has destroyed counts as
   * having it.
   */
  private void countCopies() {
    long index = run.cluster().ledger().commitIndex();
    Set<NodeId> voters = ledger.committed().voters();
    long copies =
        voters.stream()
            .filter(voter ->
                ledger.isImpaired(voter)
                    || ledger.status(voter).map(this::storedIndex).orElse(0L) >= index)
            .count();
    // Entry 1 is exempt: a restore writes it to all disks, also to those of members that haven't
    // started and so report no status.
    run.check(
        index <= 1 || copies >= majorityOf(voters.size()),
        PROPERTY,
        "entry %d is committed, but only %d voters have it\n%s",
        index,
        copies,
        run.cluster());
  }

  /**
   * Returns the last index that counts as stored on a node. For a stopping node, that is its last entry: it publishes no further
   * status, but still completes and acknowledges its writes.
   */
  private long storedIndex(NodeStatus node) {
    MemberProcess process = processes.get(node.self());
    return process != null && process.isStopping() ? node.lastIndex() : node.persistedIndex();
  }

  private void onChange(Membership before) {
    Membership after = ledger.committed();
    for (NodeId node : before.members()) {
      boolean stays = after.voters().contains(node) || after.learners().contains(node);
      if (stays) {
        continue;
      }
      run.check(
          ledger.isRemovalRequested(node),
          "NoRemovalWithoutCause",
          "no request has asked for the removal of %s\n%s",
          node,
          run.cluster());
      if (before.voters().contains(node)) {
        checkQuorumAfterRemoval(before, after);
      }
    }
  }

  /**
   * Checks that writes still need a majority of the listed voters, including pending ones. Ignores newly added pending voters,
   * because adding one takes no copy away.
   */
  private void checkQuorumAfterRemoval(Membership before, Membership after) {
    long voters = after.voters().size();
    long listed =
        voters + after.promotable().stream().filter(before.promotable()::contains).count();
    run.check(
        majorityOf(voters) >= majorityOf(listed),
        PROPERTY,
        "after a removal, writes need only %d of %d listed voters: from %s to %s",
        majorityOf(voters),
        listed,
        before,
        after);
  }

  private static long majorityOf(long voters) {
    return voters / 2 + 1;
  }

  @Override
  public void onApplied(MemberProcess process, List<Entry> commands, EntryId through) {
    run.cluster()
        .id(process.member())
        .ifPresent(id -> applied.merge(id, through.index(), Math::max));
  }

  @Override
  public void onOpened(MemberProcess process, Engine engine) {
    NodeStatus node = engine.context().node().status();
    processes.put(node.self(), process);
    long before = applied.getOrDefault(node.self(), 0L);
    run.check(
        node.lastIndex() >= before || ledger.isImpaired(node.self()),
        PROPERTY,
        "%s had applied entry %d, but its log now ends at %d",
        process,
        before,
        node.lastIndex());
    applied.put(node.self(), Math.min(before, node.lastIndex()));
  }
}
