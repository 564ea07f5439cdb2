package io.balsa.raft.server.host;

import io.balsa.raft.Outcome;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.server.rpc.Protobuf;
import io.balsa.raft.server.rpc.Request;
import io.balsa.raft.server.rpc.Response;
import io.balsa.raft.server.rpc.SessionCodec;
import io.balsa.raft.server.wire.ClientWire.WireOutcome;
import io.balsa.raft.server.wire.ClientWire.WireOutcomes;
import io.balsa.raft.session.SessionResult;
import io.balsa.raft.spi.RaftRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the outcomes of a request's commands. Small commands can have large results, which together exceed a response. The
 * remainder then waits here until the client fetches it. Thread-safe.
 */
final class CommandResponses {
  private static final int RESPONSE_BYTES_TARGET = 1 << 20;

  /** The size limit of a single outcome. It leaves room for the other fields of a {@link WireOutcomes}. */
  private static final int OUTCOME_BYTES_MAX = Request.BODY_BYTES_MAX - 16;

  /** The memory limit for outcomes that clients have yet to fetch. Above it, further ones are dropped like lost responses. */
  private static final long WAITING_BYTES_MAX = Runtime.getRuntime().maxMemory() / 8;

  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private record Remainder(List<WireOutcome> outcomes, long bytes, RaftRuntime.Timer expiry) {}

  private final RaftRuntime runtime;
  private final RaftRuntime.Lane timers;

  // The following fields are guarded by the monitor of this object.
  private final Map<Long, Remainder> remainders = new HashMap<>();
  private long waitingBytes;

  CommandResponses(RaftRuntime runtime) {
    this.runtime = runtime;
    this.timers = runtime.lane("balsa-responses");
  }

  Outcome<Bytes> first(List<Outcome<SessionResult<Bytes>>> outcomes) {
    if (outcomes.get(0) instanceof Outcome.Rejected
        && outcomes.stream().allMatch(outcomes.get(0)::equals)) {
      return Response.uncommitted(outcomes.get(0)); // The client names the reason after a timeout.
    }
    EntryId last = EntryId.ZERO;
    List<WireOutcome> encoded = new ArrayList<>(outcomes.size());
    for (Outcome<SessionResult<Bytes>> outcome : outcomes) {
      if (outcome instanceof Outcome.Committed<?> committed
          && committed.id().index() > last.index()) {
        last = committed.id();
      }
      WireOutcome wire = SessionCodec.encode(outcome);
      encoded.add(
          wire.hasApplied() && wire.getSerializedSize() > OUTCOME_BYTES_MAX
              ? wire.toBuilder().setResultEvicted(true).build()
              : wire);
    }
    return new Outcome.Committed<>(last, respond(encoded, false));
  }

  Outcome<Bytes> next(long id) {
    Remainder remainder = take(id);
    return remainder == null
        ? new Outcome.Unknown<>()
        : new Outcome.Committed<>(EntryId.ZERO, respond(remainder.outcomes(), true));
  }

  private Bytes respond(List<WireOutcome> outcomes, boolean wasWaiting) {
    WireOutcomes.Builder response = WireOutcomes.newBuilder();
    long bytes = 0;
    for (WireOutcome outcome : outcomes) {
      bytes += outcome.getSerializedSize();
      int count = response.getOutcomesCount();
      if (count > 0 && bytes > RESPONSE_BYTES_TARGET) {
        response.setRemainder(
            keep(List.copyOf(outcomes.subList(count, outcomes.size())), wasWaiting));
        break;
      }
      response.addOutcomes(outcome);
    }
    return Protobuf.encode(response);
  }

  /**
   * Stores the outcomes that didn't fit into a response. Returns the id with which the client fetches them, or 0 if there is no
   * room.
   */
  private synchronized long keep(List<WireOutcome> outcomes, boolean wasWaiting) {
    if (!wasWaiting && waitingBytes >= WAITING_BYTES_MAX) {
      return 0;
    }
    long id = runtime.secureRandom().nextLong() | 1;
    long bytes = outcomes.stream().mapToLong(WireOutcome::getSerializedSize).sum();
    waitingBytes += bytes;
    remainders.put(id, new Remainder(outcomes, bytes, timers.schedule(PATIENCE, () -> take(id))));
    return id;
  }

  private synchronized @Nullable Remainder take(long id) {
    Remainder remainder = remainders.remove(id);
    if (remainder != null) {
      waitingBytes -= remainder.bytes();
      remainder.expiry().cancel();
    }
    return remainder;
  }
}
