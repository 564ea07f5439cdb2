package io.balsa.raft.testkit.invariant;

import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.protocol.Ready;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * If two logs contain an entry with the same index and term, then the logs are identical in all entries up through the given
 * index (paper Figure 3).
 *
 * <p>By induction, it suffices to check that entries with the same index and term have the same content and the same
 * previous entry.
 */
public final class LogMatching implements Property {
  private record Written(Entry entry, EntryId prev) {}

  /** The first entry that any node has written with each id, and its predecessor. Used only for lookups, never iterated. */
  private final Map<EntryId, Written> written = new HashMap<>();

  @Override
  public void onStarted(NodeView node) {
    record(node, node.durableLog().base().last(), node.durableLog().entries());
  }

  @Override
  public void onReady(NodeView node, Ready ready) {
    if (ready.persist().isPresent() && !ready.persist().get().entries().isEmpty()) {
      PersistBatch batch = ready.persist().get();
      record(node, entryBefore(node, batch), batch.entries());
    }
  }

  /** Returns whether the entries differ only because a witness has omitted the command. */
  private static boolean isWitnessed(Written one, Written other) {
    return one.prev().equals(other.prev())
        && one.entry().forWitness().equals(other.entry().forWitness())
        && (one.entry().kind() == Entry.Kind.OMITTED || other.entry().kind() == Entry.Kind.OMITTED);
  }

  private EntryId entryBefore(NodeView node, PersistBatch batch) {
    long index = batch.entries().get(0).index() - 1;
    if (batch.resetTo().isPresent() && batch.resetTo().get().index() == index) {
      return batch.resetTo().get().last();
    }
    return node.cache()
        .idAt(index)
        .orElseThrow(() ->
            new PropertyViolation(
                name(), node.id() + " writes after " + index + ", but doesn't have that entry"));
  }

  private void record(NodeView node, EntryId before, List<Entry> entries) {
    EntryId prev = before;
    for (Entry entry : entries) {
      if (entry.index() != prev.index() + 1 || entry.term() < prev.term()) {
        throw PropertyViolation.of(this, "%s writes %s after %s", node.id(), entry.id(), prev);
      }
      Written now = new Written(entry, prev);
      Written first = written.putIfAbsent(entry.id(), now);
      if (first != null && !first.equals(now) && !isWitnessed(first, now)) {
        throw PropertyViolation.of(
            this, "%s writes %s, but another node wrote %s", node.id(), now, first);
      }
      prev = entry.id();
    }
  }
}
