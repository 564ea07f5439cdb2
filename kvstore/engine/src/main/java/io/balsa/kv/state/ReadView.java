package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.admin.KeyChange;
import io.balsa.kv.state.auth.AuthState;
import io.balsa.kv.state.range.EncodedPage;
import io.balsa.kv.state.range.EncodedRange;
import io.balsa.raft.archive.LogTimes;
import java.util.List;

/**
 * A consistent view of the state at one log position. Opening a view is cheap, but an open view prevents the store from
 * deleting old data and should be closed soon. Only one thread at a time may use a view. Any number of views may be
 * open.
 *
 * <p>Invalid requests throw {@link io.balsa.kv.api.KvException} with the API's error.
 */
public interface ReadView extends AutoCloseable {

  /** The current revision of this view; 1 for an empty store. */
  long currentRevision();

  /** The oldest readable revision; -1 before the first compaction. */
  long compactedRevision();

  /** The users and roles against which reads from this view must be authorized. */
  AuthState auth();

  /** The response header contains only the current revision; the server adds the other fields. */
  RangeResponse range(RangeRequest request, ResultMemory memory);

  /** Reads a small range, without a memory limit. */
  default RangeResponse range(RangeRequest request) {
    return range(request, ResultMemory.UNLIMITED);
  }

  /** Like {@link #range(RangeRequest, ResultMemory)}, but returns the response in encoded form and without a header. */
  EncodedRange encodedRange(RangeRequest request, ResultMemory memory);

  /**
   * Reads the first keys of a range in key order without counting the rest. The request's sort order, filters and limit
   * are ignored.
   *
   * @param bytesMax the size limit of the page, which ends with the key that reaches this size
   */
  List<KeyValue> page(RangeRequest request, long keysMax, long bytesMax);

  /** Returns the number of keys in a range. */
  long count(RangeRequest request);

  /** Like {@link #page}, but returns the page in encoded form. */
  EncodedPage encodedPage(RangeRequest request, long keysMax, long bytesMax);

  /**
   * Returns the changes of a key before a revision, newest first, as far as they aren't compacted.
   *
   * @param before 0 for the latest changes
   */
  List<KeyChange> changes(ByteString key, long before, int limit);

  /** Returns the revisions on both sides of a time. Fails with COMPACTED if the history doesn't tell. */
  LogTimes.Span locate(long unixMillis, long nowMillis);

  /** Evaluates a read-only transaction. All compares and ranges of the transaction see the same state. */
  TxnResponse txnReadOnly(TxnRequest request, ResultMemory memory);

  /** Releases the view's data. Closing a view twice has no effect. */
  @Override
  void close();
}
