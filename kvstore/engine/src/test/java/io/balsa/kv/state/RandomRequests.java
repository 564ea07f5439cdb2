package io.balsa.kv.state;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.random.RandomGenerator;

/** Random requests of the KV service with all their options, some of them invalid. Subclasses choose the data. */
public abstract class RandomRequests {

  /** The value that compares look for. */
  protected static final ByteString COMMON_VALUE = ByteString.copyFromUtf8("same");

  protected final RandomGenerator random;
  private final int age;

  /** @param age the typical distance between the current revision and those in requests */
  protected RandomRequests(RandomGenerator random, int age) {
    this.random = random;
    this.age = age;
  }

  public abstract ByteString key();

  protected abstract ByteString value();

  protected abstract long lease();

  /** An empty, unbounded or random range end, possibly before the range's first key. */
  public ByteString end() {
    return switch (random.nextInt(4)) {
      case 0 -> ByteString.EMPTY;
      case 1 -> KeySpan.ZERO;
      default -> key();
    };
  }

  public PutRequest put() {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(key()).setValue(value());
    put.setPrevKv(random.nextBoolean());
    if (random.nextInt(3) == 0) {
      put.setLease(lease());
    }
    if (random.nextInt(8) == 0) {
      put.setIgnoreValue(true).setValue(random.nextInt(6) == 0 ? COMMON_VALUE : ByteString.EMPTY);
    }
    if (random.nextInt(8) == 0) {
      put.setIgnoreLease(true).setLease(random.nextInt(6) == 0 ? 1 : 0);
    }
    return put.build();
  }

  public DeleteRangeRequest delete() {
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder().setKey(key());
    // Mostly single keys, so that the store doesn't become empty all the time.
    delete.setRangeEnd(random.nextInt(4) == 0 ? end() : ByteString.EMPTY);
    return delete.setPrevKv(random.nextBoolean()).build();
  }

  public RangeRequest range(long revision) {
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(key()).setRangeEnd(end());
    if (random.nextBoolean()) {
      range.setKey(KeySpan.ZERO).setRangeEnd(KeySpan.ZERO);
    }
    if (random.nextBoolean()) {
      range.setRevision(revision - random.nextInt(3 * age) + 1);
    }
    range.setLimit(random.nextBoolean() ? random.nextInt(6) : 0);
    range.setSortOrderValue(random.nextInt(3));
    range.setSortTargetValue(random.nextInt(3) == 0 ? random.nextInt(5) : 0);
    range.setKeysOnly(random.nextInt(4) == 0).setCountOnly(random.nextInt(6) == 0);
    if (random.nextInt(4) == 0) {
      range.setMinModRevision(bound(revision)).setMaxModRevision(bound(revision));
      range.setMinCreateRevision(bound(revision)).setMaxCreateRevision(bound(revision));
    }
    return range.build();
  }

  private long bound(long revision) {
    return random.nextBoolean() ? 0 : Math.max(0, revision - random.nextInt(2 * age));
  }

  public TxnRequest txn(long revision, int depth) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addCompare(compare(revision));
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addSuccess(op(revision, depth));
    }
    for (int i = random.nextInt(4); i > 0; i--) {
      txn.addFailure(op(revision, depth));
    }
    return txn.build();
  }

  private Compare compare(long revision) {
    Compare.Builder compare = Compare.newBuilder().setKey(key());
    compare.setRangeEnd(random.nextInt(4) == 0 ? end() : ByteString.EMPTY);
    compare.setResultValue(random.nextInt(4)).setTargetValue(random.nextInt(5));
    // The value sometimes belongs to a target other than the compared one.
    return switch (random.nextInt(6)) {
      case 0 -> compare.setVersion(random.nextInt(3)).build();
      case 1 -> compare.setCreateRevision(bound(revision)).build();
      case 2 -> compare.setModRevision(bound(revision)).build();
      case 3 -> compare.setValue(COMMON_VALUE).build();
      case 4 -> compare.setLease(lease()).build();
      default -> compare.build();
    };
  }

  private RequestOp op(long revision, int depth) {
    RequestOp.Builder op = RequestOp.newBuilder();
    return switch (random.nextInt(depth > 0 ? 12 : 10)) {
      case 0, 1, 2, 3, 4 -> op.setRequestPut(put()).build();
      case 5, 6 -> op.setRequestDeleteRange(delete()).build();
      case 7, 8, 9 -> op.setRequestRange(range(revision)).build();
      default -> op.setRequestTxn(txn(revision, depth - 1)).build();
    };
  }
}
