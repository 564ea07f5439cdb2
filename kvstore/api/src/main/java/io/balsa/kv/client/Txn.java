package io.balsa.kv.client;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.Compare.CompareResult;
import io.balsa.kv.proto.Compare.CompareTarget;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.raft.model.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * An atomic transaction: if all conditions are true, the operations {@code then…} are executed, otherwise the operations
 * {@code else…}. Create it with {@link StoreClient#txn}, and send it with {@link #commit}. Not thread-safe.
 *
 * <pre>{@code
 * Txn.Result result =
 *     client.txn().ifAbsent("owner").thenPut("owner", "me").elseGet("owner").commit().join();
 * }</pre>
 */
public final class Txn {
  private final Function<TxnRequest, CompletableFuture<TxnResponse>> sender;
  private final TxnRequest.Builder request = TxnRequest.newBuilder();

  /**
   * The result of a transaction.
   *
   * @param succeeded whether all conditions were true
   * @param revision the revision of the store after the transaction
   * @param found the existing keys among those that the executed operations have read, in the same order
   */
  public record Result(boolean succeeded, long revision, List<KeyValue> found) {

    /** Returns the value that the transaction has read. Empty if the key didn't exist or wasn't read. */
    public Optional<KeyValue> get(String key) {
      return found.stream().filter(kv -> kv.key().equals(key)).findFirst();
    }

    private static Result of(TxnResponse response) {
      return new Result(
          response.getSucceeded(),
          response.getHeader().getRevision(),
          response.getResponsesList().stream()
              .filter(ResponseOp::hasResponseRange)
              .flatMap(read -> read.getResponseRange().getKvsList().stream())
              .map(KeyValue::of)
              .toList());
    }
  }

  Txn(Function<TxnRequest, CompletableFuture<TxnResponse>> sender) {
    this.sender = sender;
  }

  public Txn ifAbsent(String key) {
    return when(compare(key, CompareTarget.CREATE, CompareResult.EQUAL).setCreateRevision(0));
  }

  public Txn ifExists(String key) {
    return when(compare(key, CompareTarget.CREATE, CompareResult.GREATER).setCreateRevision(0));
  }

  public Txn ifValue(String key, String value) {
    return when(
        compare(key, CompareTarget.VALUE, CompareResult.EQUAL)
            .setValue(ByteString.copyFromUtf8(value)));
  }

  /** Requires that the key wasn't written or deleted since it was read. */
  public Txn ifUnchanged(KeyValue read) {
    return when(
        compare(read.key(), CompareTarget.MOD, CompareResult.EQUAL)
            .setModRevision(read.modRevision()));
  }

  private Txn when(Compare.Builder condition) {
    request.addCompare(condition);
    return this;
  }

  private static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
    return Compare.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setTarget(target)
        .setResult(result);
  }

  public Txn thenPut(String key, String value) {
    return then(put(key, value, 0));
  }

  /** Writes a key that is deleted when the lease ends. */
  public Txn thenPut(String key, String value, Lease lease) {
    return then(put(key, value, lease.id()));
  }

  public Txn thenDelete(String key) {
    return then(delete(key));
  }

  public Txn thenGet(String key) {
    return then(get(key));
  }

  private Txn then(RequestOp.Builder operation) {
    request.addSuccess(operation);
    return this;
  }

  public Txn elsePut(String key, String value) {
    return otherwise(put(key, value, 0));
  }

  public Txn elseDelete(String key) {
    return otherwise(delete(key));
  }

  public Txn elseGet(String key) {
    return otherwise(get(key));
  }

  private Txn otherwise(RequestOp.Builder operation) {
    request.addFailure(operation);
    return this;
  }

  private static RequestOp.Builder put(String key, String value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(StoreClient.putRequest(key, Bytes.utf8(value), lease));
  }

  private static RequestOp.Builder delete(String key) {
    return RequestOp.newBuilder().setRequestDeleteRange(KeySpan.of(key).delete());
  }

  private static RequestOp.Builder get(String key) {
    return RequestOp.newBuilder().setRequestRange(KeySpan.of(key).range());
  }

  /** Executes the transaction. The future fails like those of {@link StoreClient}. */
  public CompletableFuture<Result> commit() {
    return sender.apply(request.build()).thenApply(Result::of);
  }
}
