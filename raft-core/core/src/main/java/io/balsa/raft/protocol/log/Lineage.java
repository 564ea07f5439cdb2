package io.balsa.raft.protocol.log;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.EntryId;
import io.balsa.raft.model.RestoredState;
import java.util.Arrays;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a log's history: the first entry of each of its latest terms, with the random nonce that the leader has put into this
 * entry (decision 85). Two logs with the same nonce at an index descend from the same election. Term numbers alone don't prove
 * that, because voters whose disks were rolled back use them again. Unlike {@link LogTerms}, it survives compaction. Immutable.
 *
 * <pre>
 *   index     1  2  3  4  5  6  7
 *   term      1  1  1  2  2  4  4
 *   nonce     a  a  a  b  b  c  c      stored as (1@t1, a), (4@t2, b), (6@t4, c)
 * </pre>
 */
public final class Lineage {
  public static final Lineage EMPTY = new Lineage(new long[0]);

  /** The nonce of an entry that precedes all known terms. It matches every other nonce. */
  public static final long UNKNOWN = 0;

  /**
   * The maximum number of terms in a lineage. Older terms are dropped, because each snapshot and each log's base stores a copy.
   * Raising it changes a format: earlier builds ignore a longer lineage, and refuse a snapshot whose lineage exceeds 2 KiB.
   */
  public static final int TERMS_MAX = 64;

  private static final int TERM = 0;
  private static final int INDEX = 1;
  private static final int NONCE = 2;
  private static final int FIELDS = 3;

  /** The term, the first index and the nonce of each term, oldest first. */
  private final long[] starts;

  private Lineage(long[] starts) {
    this.starts = starts;
  }

  /** Returns the no-op with which a leader begins its term. */
  public static Entry firstEntry(EntryId id, long nonce) {
    return Entry.noop(id).withPayload(Bytes.ofLong(nonce));
  }

  /** Returns the nonce of a {@link #firstEntry}; otherwise {@link #UNKNOWN}. */
  public static long nonceIn(Entry entry) {
    return entry.kind() == Entry.Kind.NOOP && entry.payload().size() == Long.BYTES
        ? entry.payload().getLong(0)
        : UNKNOWN;
  }

  public static boolean differ(long nonce, long other) {
    return nonce != other && nonce != UNKNOWN && other != UNKNOWN;
  }

  /** Returns the lineage of a stored log. Reads the first entry of each term. */
  public static Lineage of(RestoredState log, LongFunction<Entry> entryAt) {
    Lineage lineage = decode(log.base().lineage());
    for (EntryId start : log.termStarts()) {
      lineage = lineage.with(entryAt.apply(start.index()));
    }
    return lineage;
  }

  /** Returns the lineage after the next entry of the log. */
  public Lineage with(Entry entry) {
    long nonce = nonceIn(entry);
    if (nonce == UNKNOWN) {
      return this;
    }
    int end = starts.length + FIELDS;
    long[] longer = Arrays.copyOfRange(starts, Math.max(0, end - TERMS_MAX * FIELDS), end);
    int at = longer.length - FIELDS;
    longer[at + TERM] = entry.term();
    longer[at + INDEX] = entry.index();
    longer[at + NONCE] = nonce;
    return new Lineage(longer);
  }

  /** Returns the lineage of the entries through this index. */
  public Lineage through(long index) {
    return new Lineage(Arrays.copyOf(starts, latestAtMost(INDEX, index) + FIELDS));
  }

  /**
   * Returns the terms that another node needs to compare its history with this one. If its log ends in this lineage's latest term,
   * as in most elections, this term suffices: equal nonces prove that all earlier terms are equal too. This keeps the elections of
   * many groups cheap.
   */
  public Lineage forComparisonWith(EntryId otherLast) {
    int at = starts.length - FIELDS;
    return at > 0 && starts[at + TERM] == otherLast.term()
        ? new Lineage(Arrays.copyOfRange(starts, at, starts.length))
        : this;
  }

  /** Returns the nonce of the latest term that begins at or before this index, or {@link #UNKNOWN}. */
  public long nonceAt(long index) {
    int at = latestAtMost(INDEX, index);
    return at < 0 ? UNKNOWN : starts[at + NONCE];
  }

  /** Returns the nonce of this term, or {@link #UNKNOWN}. */
  public long nonceOfTerm(long term) {
    int at = latestAtMost(TERM, term);
    return at < 0 || starts[at + TERM] != term ? UNKNOWN : starts[at + NONCE];
  }

  /** Returns the first entry of the latest term, or {@link EntryId#ZERO}. */
  public EntryId latestStart() {
    int at = starts.length - FIELDS;
    return at < 0 ? EntryId.ZERO : new EntryId(starts[at + TERM], starts[at + INDEX]);
  }

  /** Returns the first entry of the earliest term that begins after this index, or {@link EntryId#ZERO}. */
  public EntryId startAfter(long index) {
    int at = latestAtMost(INDEX, index) + FIELDS;
    return at == starts.length ? EntryId.ZERO : new EntryId(starts[at + TERM], starts[at + INDEX]);
  }

  /** Returns the first entry of the oldest remembered term, or {@link EntryId#ZERO}. */
  public EntryId earliestStart() {
    return starts.length == 0 ? EntryId.ZERO : new EntryId(starts[TERM], starts[INDEX]);
  }

  /** Returns whether older terms may have been dropped. */
  public boolean isFull() {
    return starts.length == TERMS_MAX * FIELDS;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Lineage lineage && Arrays.equals(starts, lineage.starts);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(starts);
  }

  @Override
  public String toString() {
    return Arrays.toString(starts);
  }

  private int latestAtMost(int field, long value) {
    int at = starts.length - FIELDS;
    while (at >= 0 && starts[at + field] > value) {
      at -= FIELDS;
    }
    return at;
  }

  /** Returns the term, index and nonce of each term, with 8 bytes each. */
  public Bytes encode() {
    byte[] out = new byte[starts.length * Long.BYTES];
    for (int i = 0; i < starts.length; i++) {
      Bytes.ofLong(starts[i]).copyTo(out, i * Long.BYTES);
    }
    return Bytes.wrap(out);
  }

  /** Decodes a lineage. Treats invalid bytes as an unknown lineage, because transports and stores pass them on without validation. */
  public static Lineage decode(Bytes encoded) {
    int termBytes = FIELDS * Long.BYTES;
    if (encoded.size() % termBytes != 0 || encoded.size() > TERMS_MAX * termBytes) {
      return EMPTY;
    }
    long[] starts = new long[encoded.size() / Long.BYTES];
    Arrays.setAll(starts, i -> encoded.getLong(i * Long.BYTES));
    return Arrays.stream(starts).allMatch(field -> field > 0) ? new Lineage(starts) : EMPTY;
  }
}
