package io.balsa.kv.lease;

import io.balsa.kv.model.CommandCodec;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.LeaseDeadlines;
import io.balsa.kv.state.rows.LeaseRecord;
import io.balsa.raft.LogBatch;
import io.balsa.raft.model.Entry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes how the committed but unapplied commands may affect lease renewals. Whether a command succeeds is unknown until it
 * is applied, so each answer is "may". Each field holds the index of the last command with that effect. Not thread-safe.
 */
final class ApplyBacklog {
  /**
   * The maximum number of leases that are tracked individually, in about 1 MB. A command that names a further lease counts as
   * affecting all leases.
   */
  private static final int LEASES_MAX = 10_000;

  private final Map<Long, Change> changes = new HashMap<>();
  private long affectsAll;
  private long grants;
  private long setsDeadlines;
  private long appliedIndex;
  private long lastIndex;

  /** @param exemptUser the user whose renewals aren't affected, or null */
  private record Change(long index, @Nullable String exemptUser) {}

  /** Forgets the entries through this index, whose effects are in the state and were reported to its listeners. */
  void onApplied(long index) {
    if (index > appliedIndex) {
      appliedIndex = index;
      lastIndex = Math.max(lastIndex, index);
      changes.values().removeIf(change -> change.index() <= index);
    }
  }

  long nextIndex() {
    return lastIndex + 1;
  }

  /**
   * Adds the entries from {@link #nextIndex}, and reports the checkpoints that will take effect.
   *
   * @param needsPermissions whether authentication is enabled in the applied state
   */
  void add(LogBatch batch, boolean needsPermissions, Consumer<LeaseDeadlines> checkpoints) {
    for (Entry entry : batch.commands()) {
      KvCommand command = CommandCodec.decode(entry.payload());
      // Also assume authentication after an unapplied command that affects all leases, because that
      // command may enable it.
      add(entry.index(), command, needsPermissions || affectsAll > appliedIndex);
      if (command.hasLeaseCheckpoint()
          && command.getLeaseCheckpoint().getTerm() == entry.id().term()) {
        checkpoints.accept(command.getLeaseCheckpoint());
      }
    }
    lastIndex = batch.nextIndex() - 1;
  }

  private void add(long index, KvCommand command, boolean mayNeedPermissions) {
    switch (command.getBodyCase()) {
      case PUT, TXN -> {
        // Attaching a key can prevent other users' renewals, which need write access to all keys of
        // the lease. The user that attaches the key has this access.
        if (mayNeedPermissions && command.hasCaller()) {
          Change attachment = new Change(index, command.getCaller().getUser());
          add(command.getPut().getLease(), attachment);
          addPuts(command.getTxn(), attachment);
        }
      }
      case LEASE_GRANT -> grants = index;
      case LEASE_REVOKE -> add(command.getLeaseRevoke().getID(), new Change(index, null));
      case LEASE_EXPIRE ->
          command
              .getLeaseExpire()
              .getLeasesList()
              .forEach(lease -> add(lease.getId(), new Change(index, null)));
      case LEASE_CHECKPOINT -> {
        if (command.getLeaseCheckpoint().getLeasesList().stream()
            .anyMatch(lease -> lease.getDeadlineMillis() != 0)) {
          setsDeadlines = index;
        }
      }
      case DELETE_RANGE,
          COMPACTION,
          AUTO_COMPACTION,
          AUTO_ALARM,
          SPACE_REPORT,
          SET_LIMIT,
          UPGRADE,
          MEMBER_REMOVED,
          TIMELINE_START,
          TOKEN_ISSUE,
          USER_ADD,
          ROLE_ADD,
          USER_GRANT_ROLE -> {
        // These commands neither end a lease nor take a permission away.
      }
      default -> affectsAll = index;
    }
  }

  private void addPuts(TxnRequest txn, Change attachment) {
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp op : branch) {
        add(op.getRequestPut().getLease(), attachment);
        addPuts(op.getRequestTxn(), attachment);
      }
    }
  }

  private void add(long lease, Change change) {
    Change earlier = changes.get(lease);
    if (earlier != null) {
      boolean isSameUser = Objects.equals(earlier.exemptUser(), change.exemptUser());
      changes.put(lease, isSameUser ? change : new Change(change.index(), null));
    } else if (lease != 0 && changes.size() < LEASES_MAX) {
      changes.put(lease, change);
    } else if (lease != 0) {
      affectsAll = change.index();
    }
  }

  /** Returns whether a command may end the lease, or take away this user's permission to renew it. */
  boolean mayPreventRenewal(long lease, String user) {
    Change change = changes.get(lease);
    return affectsAll > appliedIndex || (change != null && !user.equals(change.exemptUser()));
  }

  /**
   * Returns whether a look-up of a lease may be premature: it found no lease while some grant is unapplied, or it found a lease
   * whose grant the listeners haven't received yet.
   */
  boolean mayGrant(Optional<LeaseRecord> found) {
    return found.map(LeaseRecord::grantIndex).orElse(grants) > appliedIndex;
  }

  boolean maySetDeadlines() {
    return setsDeadlines > appliedIndex;
  }
}
