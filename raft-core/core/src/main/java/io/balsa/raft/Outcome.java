package io.balsa.raft;

import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.NodeId;
import io.balsa.raft.model.RejectReason;
import java.util.Optional;

/** The outcome of a proposal: committed, refused by the state machine, rejected by the node, or unknown. */
public sealed interface Outcome<R> {

  /** The entry is durable on a majority of the voters, and this node has applied it. */
  record Committed<R>(EntryId id, R result) implements Outcome<R> {}

  /** The command has no effect: the state machine refused it with an exception, whose message is {@code reason}. */
  record Refused<R>(String reason) implements Outcome<R> {}

  /** The command will never be committed. It can safely be proposed again. */
  record Rejected<R>(RejectReason reason, Optional<NodeId> leader) implements Outcome<R> {}

  /** The command may have been applied, or may be applied later. Propose it again only if it is idempotent. */
  record Unknown<R>() implements Outcome<R> {}
}
