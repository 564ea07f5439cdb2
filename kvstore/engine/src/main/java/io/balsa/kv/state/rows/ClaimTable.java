package io.balsa.kv.state.rows;

import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TicketClaim;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Records which lock calls share a lock's key, as one claim per call, so that only the last call to give up deletes the key
 * (decision 38). The claims are stored in the row that attaches the key to its lease, and disappear with it. An empty row means
 * that withdrawing a claim never deletes the key. That is the case if a client has put the key directly, or if the key has had
 * too many claims. Confined to the apply thread.
 */
public final class ClaimTable {
  /**
   * Enters the state hash instead of a key's number of claims, when an aborted lock call fences the joins that are still in
   * flight.
   */
  private static final int FENCED = -1;

  public static final int CLAIMS_PER_KEY_MAX = 256;

  private ClaimTable() {}

  /**
   * Evaluates a command's transaction, and applies its {@link TicketClaim}, if any. If the claim forbids the transaction,
   * an empty one is evaluated instead.
   *
   * @param index the index of the command's entry
   */
  public static TxnResponse evaluate(
      BatchOverlay rows,
      KvCommand command,
      long index,
      Function<TxnRequest, TxnResponse> evaluator) {
    if (!command.hasTicketClaim()) {
      return evaluator.apply(command.getTxn());
    }
    TicketClaim claim = command.getTicketClaim();
    byte[] key = Tables.attached(claim.getLease(), claim.getKey());
    if (claim.getAction() != TicketClaim.Action.JOIN) {
      boolean wasLast = withdraw(rows, key, claim, index);
      return evaluator.apply(wasLast ? command.getTxn() : TxnRequest.getDefaultInstance());
    }
    if (isFenced(rows, claim)) {
      return evaluator.apply(TxnRequest.getDefaultInstance());
    }
    byte[] before = rows.get(key);
    TxnResponse response = evaluator.apply(command.getTxn());
    if (before == null && rows.get(key) != null) {
      rows.effects().add(Effect.CLAIM, claim.getId(), 1);
      rows.put(key, encode(List.of(claim.getId())));
    } else if (before != null && before.length > 0) {
      List<Long> ids = decode(before);
      ids.add(claim.getId());
      rows.effects().add(Effect.CLAIM, claim.getId(), ids.size());
      rows.put(key, ids.size() > CLAIMS_PER_KEY_MAX ? Tables.EMPTY_VALUE : encode(ids));
    }
    return response;
  }

  /** Unregisters a lock call as a user of its key, and returns whether it was the key's last user. */
  private static boolean withdraw(BatchOverlay rows, byte[] key, TicketClaim claim, long index) {
    byte[] row = rows.get(key);
    List<Long> ids = decode(row == null ? Tables.EMPTY_VALUE : row);
    if (ids.removeIf(id -> id == claim.getId())) {
      rows.effects().add(Effect.CLAIM, claim.getId(), ids.size());
      rows.put(key, encode(ids));
      return ids.isEmpty();
    }
    if (claim.getAction() == TicketClaim.Action.ABORT && !isFenced(rows, claim)) {
      rows.effects().add(Effect.CLAIM, claim.getId(), FENCED);
      rows.put(Tables.JOIN_FENCE, ByteBuffer.allocate(Long.BYTES).putLong(index).array());
    }
    return false;
  }

  private static boolean isFenced(BatchOverlay rows, TicketClaim claim) {
    byte[] fence = rows.get(Tables.JOIN_FENCE);
    return fence != null && claim.getSeenIndex() < ByteBuffer.wrap(fence).getLong();
  }

  private static byte[] encode(List<Long> ids) {
    ByteBuffer row =
        ByteBuffer.allocate(Integer.BYTES + ids.size() * Long.BYTES).putInt(ids.size());
    ids.forEach(row::putLong);
    return row.array();
  }

  private static List<Long> decode(byte[] row) {
    ByteBuffer in = ByteBuffer.wrap(row);
    List<Long> ids = new ArrayList<>();
    for (int left = row.length == 0 ? 0 : in.getInt(); left > 0; left--) {
      ids.add(in.getLong());
    }
    return ids;
  }
}
