package io.balsa.raft.server.locks;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.server.wire.HoldersWire.Holder;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A state machine whose holders an administrator can list and revoke. */
public sealed interface LeaseMachine permits LockMachine, JobLeaseMachine {
  /** The version of both state machines that adds revocations, and times of day. */
  int VERSION_WITH_REVOCATIONS = 1;

  /** Returns whether only members may propose the command, because it ends the leases of others. Thread-safe. */
  boolean isReserved(Bytes command);

  /** Returns the command that ends a hold, if the name still has this token. Thread-safe. */
  Bytes revocation(String name, long token);

  /** Returns the holders of the selected names, in any order. Use it only on the apply thread. */
  Stream<Holder> holders(Predicate<String> names, long nowMillis);
}
