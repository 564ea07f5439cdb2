package io.balsa.kv.ctl.undo;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.KeyValue;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import picocli.CommandLine.Option;

/** The options that decide what happens to each key. */
final class UndoRules {
  enum OnConflict {
    refuse,
    skip,
    overwrite
  }

  enum Action {
    RESTORE('+', "to restore"),
    REVERT('~', "to revert"),
    DELETE('-', "to delete"),
    KEEP_NEW('=', "new and kept (see --delete-new)"),
    KEEP_RESUMED('>', "written since the first run and kept (see --resume)"),
    LEASE_ENDED('x', "skipped because the lease has ended (see --without-ended-leases)"),
    CONFLICT('!', "changed meanwhile (see --on-conflict and --until)");

    final char sign;
    final String text;

    Action(char sign, String text) {
      this.sign = sign;
      this.text = text;
    }

    boolean writes() {
      return this == RESTORE || this == REVERT || this == DELETE;
    }
  }

  /** The action for a key, with its current and its wanted state; a state is empty if the key doesn't exist. */
  record Step(Action action, Optional<KeyValue> current, Optional<KeyValue> wanted) {
    ByteString key() {
      return wanted.or(this::current).orElseThrow().getKey();
    }
  }

  @Option(
      names = "--on-conflict",
      paramLabel = "ACTION",
      description = "For keys that have changed meanwhile: ${COMPLETION-CANDIDATES} (refuse).")
  OnConflict onConflict = OnConflict.refuse;

  @Option(names = "--delete-new", description = "Delete the keys that didn't exist at --to.")
  private boolean deletesNew;

  @Option(
      names = "--without-ended-leases",
      description = "Also restore keys whose lease has ended. They then never expire.")
  private boolean dropsEndedLeases;

  @Option(
      names = "--resume",
      paramLabel = "REVISION",
      description = "Continue an interrupted undo: keep the keys written after this revision.")
  Optional<Long> resumed = Optional.empty();

  /**
   * Returns the step for a key; empty if there is nothing to undo.
   *
   * @param states the key at {@code --to}, now, and at {@code --until} if that is set
   */
  Optional<Step> decide(List<Optional<KeyValue>> states, LongPredicate isLeaseAlive) {
    Optional<KeyValue> old = states.get(0);
    Optional<KeyValue> now = states.get(1);
    boolean hasEnd = states.size() > 2;
    if (isSame(old, now) || (hasEnd && isSame(old, states.get(2)))) {
      return Optional.empty();
    }
    long lease = old.map(KeyValue::getLease).orElse(0L);
    boolean hasEnded = lease != 0 && !isLeaseAlive.test(lease);
    Optional<KeyValue> wanted = hasEnded ? old.map(kv -> kv.toBuilder().clearLease().build()) : old;
    boolean isConflict = hasEnd ? !isSame(states.get(2), now) : isWrittenAgain(old, now);
    Action action = old.isEmpty() ? Action.DELETE : now.isEmpty() ? Action.RESTORE : Action.REVERT;
    if (old.isEmpty() && !deletesNew) {
      action = Action.KEEP_NEW;
    } else if (now.isPresent() && now.get().getModRevision() > resumed.orElse(Long.MAX_VALUE)) {
      action = Action.KEEP_RESUMED; // A client may have updated a key that the first run restored.
    } else if (hasEnded && !dropsEndedLeases) {
      action = Action.LEASE_ENDED;
    } else if (isConflict && onConflict != OnConflict.overwrite) {
      action = Action.CONFLICT;
    }
    return isSame(wanted, now) ? Optional.empty() : Optional.of(new Step(action, now, wanted));
  }

  /** Compares the values and leases. Ignores revisions, so that a repeated undo skips the keys that it has already written. */
  private static boolean isSame(Optional<KeyValue> one, Optional<KeyValue> other) {
    return one.map(KeyValue::getValue).equals(other.map(KeyValue::getValue))
        && one.map(KeyValue::getLease).equals(other.map(KeyValue::getLease));
  }

  /**
   * Returns whether the key was written again after its first change since {@code old}. That first change counts as the mistake
   * to undo.
   */
  private static boolean isWrittenAgain(Optional<KeyValue> old, Optional<KeyValue> now) {
    return now.isPresent()
        && (now.get().getVersion() != old.map(KeyValue::getVersion).orElse(0L) + 1
            || now.get().getCreateRevision() != old.orElse(now.get()).getCreateRevision());
  }
}
