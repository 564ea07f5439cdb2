package io.balsa.raft.protocol;

import io.balsa.raft.model.PersistBatch;
import io.balsa.raft.model.SnapshotMeta;
import java.util.List;
import java.util.Optional;

/**
 * The effects of one or more inputs. The driver must carry out every effect.
 *
 * <p>The driver can write {@code persist} and send {@code sends} immediately and in parallel. The driver must not send
 * {@code sendsAfterPersist} before the batch {@code afterPersistId} and all earlier batches are durable. These messages
 * are vote requests, votes and acknowledgements. If a vote were sent before it is durable, a node could forget it in a
 * crash and vote twice (thesis §3.8). The driver installs the snapshot {@code install} before it applies the entries in
 * {@code apply}, and it applies successive ranges in order.
 *
 * @param afterPersistId the number of the newest batch, which may belong to an earlier {@code Ready}
 * @param install the snapshot that the state machine must restore from the snapshot store; {@code persist} resets the
 *     log accordingly
 * @param compact the last entry that the log store may delete, together with all earlier entries. The driver adds
 *     its time, which the core doesn't keep
 */
public record Ready(
    Optional<PersistBatch> persist,
    List<Send> sends,
    long afterPersistId,
    List<Send> sendsAfterPersist,
    Optional<SnapshotMeta> install,
    Optional<ApplyRange> apply,
    Optional<SnapshotMeta> compact,
    List<ProposalDecision> proposals,
    List<ReadDecision> reads) {

  public Ready {
    sends = List.copyOf(sends);
    sendsAfterPersist = List.copyOf(sendsAfterPersist);
    proposals = List.copyOf(proposals);
    reads = List.copyOf(reads);
  }

  public boolean isEmpty() {
    return persist.isEmpty()
        && sends.isEmpty()
        && sendsAfterPersist.isEmpty()
        && install.isEmpty()
        && apply.isEmpty()
        && compact.isEmpty()
        && proposals.isEmpty()
        && reads.isEmpty();
  }
}
