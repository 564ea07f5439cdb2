package io.balsa.raft.server.rpc;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RejectReason;
import io.balsa.raft.server.wire.ClientWire.Rank;
import io.balsa.raft.server.wire.ClientWire.Rejection;
import io.balsa.raft.server.wire.ClientWire.WireResponse;
import java.util.Optional;

/**
 * A host's response. Each one tells the client whether to look for a better host.
 *
 * @param cluster the host's cluster; 0 if unknown
 */
public record Response(Rank rank, long cluster, Outcome<Bytes> outcome) {
  public static <T> Outcome<T> rejected(RejectReason reason) {
    return new Outcome.Rejected<>(reason, Optional.empty());
  }

  /** Returns the outcome of a query that has read the state through {@code last}. */
  public static Outcome<Bytes> ofQuery(EntryId last, Bytes result) {
    return result.size() > Request.BODY_BYTES_MAX
        ? new Outcome.Refused<>("the result is larger than 16 MiB; query it in parts")
        : new Outcome.Committed<>(last, result);
  }

  /** Casts an outcome to another result type. It must not be a committed outcome, the only kind that contains a result. */
  @SuppressWarnings("unchecked") // Only Committed contains a result.
  public static <T> Outcome<T> uncommitted(Outcome<?> outcome) {
    return (Outcome<T>) outcome;
  }

  public Bytes encode() {
    WireResponse.Builder wire = WireResponse.newBuilder().setRank(rank).setCluster(cluster);
    switch (outcome) {
      case Outcome.Committed<Bytes> committed ->
          wire.setCommitted(
              WireResponse.Committed.newBuilder()
                  .setTerm(committed.id().term())
                  .setIndex(committed.id().index())
                  .setResult(Protobuf.wrap(committed.result())));
      case Outcome.Refused<Bytes> refused -> wire.setRefused(refused.reason());
      case Outcome.Rejected<Bytes> rejected ->
          wire.setRejected(Rejection.valueOf(rejected.reason().name()));
      case Outcome.Unknown<Bytes> _ -> {}
    }
    return Protobuf.encode(wire);
  }

  public static Response decode(Bytes encoded) {
    WireResponse wire = Protobuf.decode(WireResponse.parser(), encoded);
    Outcome<Bytes> outcome =
        switch (wire.getOutcomeCase()) {
          case COMMITTED -> committed(wire.getCommitted());
          case REFUSED -> new Outcome.Refused<>(wire.getRefused());
          case REJECTED -> outcomeOf(wire.getRejected());
          case OUTCOME_NOT_SET -> new Outcome.Unknown<>();
        };
    Rank rank = wire.getRank() == Rank.UNRECOGNIZED ? Rank.LEADERLESS : wire.getRank();
    return new Response(rank, wire.getCluster(), outcome);
  }

  private static Outcome<Bytes> committed(WireResponse.Committed wire) {
    EntryId id = new EntryId(wire.getTerm(), wire.getIndex());
    return new Outcome.Committed<>(id, Protobuf.unwrap(wire.getResult()));
  }

  static <T> Outcome<T> outcomeOf(Rejection rejection) {
    return rejection == Rejection.UNRECOGNIZED || rejection == Rejection.REJECTION_UNSPECIFIED
        ? new Outcome.Unknown<>()
        : rejected(RejectReason.valueOf(rejection.name()));
  }
}
