package io.balsa.raft.comparison;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.Entry;
import io.balsa.raft.model.SnapshotMeta;
import io.balsa.raft.spi.Digests;
import io.balsa.raft.spi.DurableStateMachine.SessionRows;
import io.balsa.raft.spi.Snapshot;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A replica's running digest of results, and its {@link Comparison}. Changes only on the apply thread; any thread may read it. */
public final class ComparisonState {
  private static final int RESULTS_ROW = -1;
  private static final int COMPARISON_ROW = -2;
  private static final int SUMMARY_ROW = -3;

  private final AtomicLong results = new AtomicLong();
  private volatile Comparison comparison = new Comparison(true);
  private volatile @Nullable Observer observer;

  /** The number of effects, such as results and events, that were added to the digest while the group had diverged replicas. */
  private long resultCount;

  private volatile Summary loaded = Summary.EMPTY;

  // The values that are stored in a durable state machine's rows, so that save() writes only
  // changes.
  private long storedResults;
  private Summary stored = Summary.EMPTY;
  private boolean isComparisonStored = true;

  /**
   * Metadata that is saved with a state, and tells how far the state can be trusted.
   *
   * @param standing the replica's standing at the time when it saved the state
   */
  public record Summary(long resultCount, Standing standing) {
    private static final Summary EMPTY = new Summary(0, Standing.LOADED);

    private void writeTo(DataOutput out) throws IOException {
      out.writeLong(resultCount);
      out.writeLong(standing.rank());
    }

    private static Summary readFrom(DataInput in) throws IOException {
      return new Summary(in.readLong(), new Standing(in.readLong()));
    }
  }

  /** Receives the changes of the comparison. Called on the apply thread, also during a replay of the log. */
  public interface Observer {
    /** Called when a comparison round begins. The state machine has applied all earlier commands, and no later one. */
    void onRound(Comparison begun, ComparisonCommand.Begin begin);

    /** A snapshot has replaced the state. */
    void onLoaded(Comparison loaded, Summary summary);

    /**
     * Called before a snapshot replaces a local state that is more trustworthy than the snapshot (see {@link Standing}). The
     * local state may be the last copy of the group's history. May block.
     *
     * @param state captures the local state, and may throw an exception. The observer closes its result
     */
    void onSuperseded(SnapshotMeta meta, Supplier<Snapshot> state);

    /** Returns how far this replica's state can be trusted, based on the comparison rounds in which its digest was correct. */
    Standing standing();

    /** Called after a command of the comparison that hasn't begun a round, such as a report or a verdict. */
    void onChange();

    /** Returns whether the divergence check keeps this replica from serving clients. Thread-safe. */
    boolean isQuarantined();
  }

  /** Returns whether the divergence check keeps this replica from serving clients; false without an observer. */
  public boolean isQuarantined() {
    return observer != null && observer.isQuarantined();
  }

  /** Sets the observer. Call this method before the node starts. */
  public void observe(Observer value) {
    observer = value;
  }

  public Comparison comparison() {
    return comparison;
  }

  /** Returns the digest of all results so far; 0 if there are none. */
  public long results() {
    return results.getOpaque();
  }

  /** Returns the metadata that was saved with the last loaded state, and tells how far that state can be trusted. */
  public Summary loaded() {
    return loaded;
  }

  /** Returns whether this replica's state includes results of commands, and was found correct in a comparison round. */
  public boolean hasHistory() {
    return results() != 0 && standing().hasAgreed();
  }

  private Standing standing() {
    return observer == null ? Standing.LOADED : observer.standing();
  }

  private Summary summary() {
    return new Summary(resultCount, standing());
  }

  /**
   * Adds the digest of one effect of an entry, such as its result, to the running digest. The sum is independent of the order of
   * the calls, because that order depends on how the entries are batched.
   */
  public void add(long index, long effect) {
    if (comparison.isOn()) {
      results.setOpaque(results() + Digests.combine(index, effect));
      resultCount += comparison.diverged().isEmpty() ? 0 : 1;
    }
  }

  /** Applies an entry that {@linkplain ComparisonCommand#hasMagic has the magic number}. */
  public void apply(Entry entry) {
    ComparisonCommand command =
        Encoding.decode(entry.payload().slice(Integer.BYTES), ComparisonCommand::readFrom);
    Comparison next = comparison.after(command, entry.index(), results());
    comparison = next;
    isComparisonStored = false;
    if (!next.isOn()) {
      results.set(0);
      resultCount = 0;
    }
    if (observer != null && next.isOn() && command instanceof ComparisonCommand.Begin begin) {
      observer.onRound(next, begin);
    } else if (observer != null) {
      observer.onChange();
    }
  }

  /** Captures the running digest and the state of the comparison as a part of a snapshot, which {@link #restore} reads. */
  public Snapshot capture() {
    long capturedResults = results();
    Summary summary = summary();
    Comparison captured = comparison;
    return sink -> {
      sink.writeLong(capturedResults);
      summary.writeTo(sink);
      captured.writeTo(sink);
    };
  }

  /** @param supersede called before the state is replaced, if the caller must invoke {@link Observer#onSuperseded} */
  public void restore(DataInput snapshot, Consumer<Observer> supersede) throws IOException {
    replace(
        snapshot.readLong(), Summary.readFrom(snapshot), Comparison.readFrom(snapshot), supersede);
  }

  /** Writes the running digest and the state of the comparison to a durable state machine's rows, as far as they have changed. */
  public void save(SessionRows rows) {
    if (storedResults != results()) {
      storedResults = results();
      rows.put(RESULTS_ROW, Bytes.ofLong(storedResults));
    }
    Summary summary = summary();
    if (!summary.equals(stored)) {
      stored = summary;
      rows.put(SUMMARY_ROW, Encoding.encode(summary::writeTo));
    }
    if (!isComparisonStored) {
      isComparisonStored = true;
      rows.put(COMPARISON_ROW, Encoding.encode(comparison::writeTo));
    }
  }

  /** Like {@link #restore}, but reads the rows of a durable state machine. */
  public void load(SessionRows rows, Consumer<Observer> supersede) {
    stored =
        rows.get(SUMMARY_ROW)
            .map(row -> Encoding.decode(row, Summary::readFrom))
            .orElse(Summary.EMPTY);
    storedResults = rows.get(RESULTS_ROW).map(row -> row.getLong(0)).orElse(0L);
    replace(
        storedResults,
        stored,
        rows.get(COMPARISON_ROW)
            .map(row -> Encoding.decode(row, Comparison::readFrom))
            .orElseGet(() -> new Comparison(true)),
        supersede);
  }

  private void replace(
      long loadedResults, Summary summary, Comparison next, Consumer<Observer> supersede) {
    if (observer != null && hasHistory() && !summary.standing().isAtLeast(standing())) {
      supersede.accept(observer);
    }
    results.set(loadedResults);
    resultCount = summary.resultCount();
    loaded = summary;
    comparison = next;
    if (observer != null) {
      observer.onLoaded(next, summary);
    }
  }
}
