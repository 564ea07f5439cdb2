package io.balsa.kv.state.rows;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.admin.LimitsRow;
import io.balsa.kv.proto.admin.PrefixQuota;
import io.balsa.kv.proto.admin.RateLimit;
import io.balsa.kv.proto.admin.SetLimitRequest;
import io.balsa.kv.state.rows.EffectChecksum.Effect;
import io.balsa.kv.state.store.OrderedReader;
import io.balsa.raft.model.DataCorruptionException;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The rate limits of clients and the quotas of key prefixes, which share one row. Immutable. */
public final class LimitTable {
  /** The client name whose rate limit applies to each client without a limit of its own. */
  public static final String OTHER_CLIENTS = "*";

  public static final long UNLIMITED = -1;
  public static final long BLOCKED = 0;
  public static final LimitTable EMPTY = new LimitTable(LimitsRow.getDefaultInstance());

  // The maximum size of the row. This limit and the next decide the result of a command, so they
  // must be equal on all members.
  private static final int ROW_BYTES_MAX = 16 << 10;
  private static final int QUOTAS_MAX = 256;

  private final LimitsRow row;
  private final SortedMap<String, Long> rates = new TreeMap<>();
  private final SortedMap<ByteString, Long> quotas =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  private LimitTable(LimitsRow row) {
    this.row = row;
    row.getRatesList().forEach(rate -> rates.put(rate.getClient(), rate.getCallsPerSecond()));
    row.getQuotasList().forEach(quota -> quotas.put(quota.getPrefix(), quota.getBytes()));
  }

  public static LimitTable load(OrderedReader rows) {
    byte[] row = rows.get(Tables.LIMITS);
    try {
      return row == null ? EMPTY : new LimitTable(LimitsRow.parseFrom(row));
    } catch (InvalidProtocolBufferException e) {
      throw new DataCorruptionException("the row of the limits is damaged", e);
    }
  }

  /** Replaces all limits, and returns the new table. */
  public static LimitTable store(BatchOverlay rows, LimitsRow row) {
    for (RateLimit rate : row.getRatesList()) {
      rows.effects().add(Effect.RATE_LIMIT, rate.getCallsPerSecond()).and(rate.getClientBytes());
    }
    for (PrefixQuota quota : row.getQuotasList()) {
      rows.effects().add(Effect.QUOTA, quota.getBytes()).and(quota.getPrefix());
    }
    rows.put(Tables.LIMITS, row.toByteArray());
    return new LimitTable(row);
  }

  /**
   * Returns the row after a change.
   *
   * @throws io.balsa.kv.api.KvException if there would be too many limits
   */
  public LimitsRow after(SetLimitRequest change) {
    SortedMap<String, Long> newRates = new TreeMap<>(rates);
    SortedMap<ByteString, Long> newQuotas = new TreeMap<>(quotas);
    if (change.hasRate() && change.getRemove()) {
      newRates.remove(change.getRate().getClient());
    } else if (change.hasRate()) {
      newRates.put(change.getRate().getClient(), change.getRate().getCallsPerSecond());
    } else if (change.getRemove()) {
      newQuotas.remove(change.getQuota().getPrefix());
    } else {
      newQuotas.put(change.getQuota().getPrefix(), change.getQuota().getBytes());
    }
    LimitsRow.Builder builder = LimitsRow.newBuilder();
    newRates.forEach(
        (client, calls) -> builder.addRatesBuilder().setClient(client).setCallsPerSecond(calls));
    newQuotas.forEach(
        (prefix, bytes) -> builder.addQuotasBuilder().setPrefix(prefix).setBytes(bytes));
    LimitsRow next = builder.build();
    if (!change.getRemove()
        && (next.getSerializedSize() > ROW_BYTES_MAX || newQuotas.size() > QUOTAS_MAX)) {
      throw KvError.TOO_MANY_LIMITS.exception();
    }
    return next;
  }

  public LimitsRow row() {
    return row;
  }

  /** Returns the limit that applies to a client, which may be {@link #UNLIMITED} or {@link #BLOCKED}. */
  public long callsPerSecond(String client) {
    Long own = rates.get(client);
    return own != null ? own : rates.getOrDefault(OTHER_CLIENTS, UNLIMITED);
  }

  public boolean hasOwnRate(String client) {
    return rates.containsKey(client);
  }

  /** Returns the quota of each prefix in bytes. */
  public Map<ByteString, Long> quotas() {
    return Collections.unmodifiableMap(quotas);
  }
}
