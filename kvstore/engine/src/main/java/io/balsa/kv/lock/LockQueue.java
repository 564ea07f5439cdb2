package io.balsa.kv.lock;

import com.google.protobuf.ByteString;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.kv.proto.command.TicketClaim;
import io.balsa.kv.state.ReadView;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The queue of a lock: the keys that start with the lock's name and a slash, ordered by create revision. The owner of
 * the first key holds the lock. The layout is identical to etcd's, so clients with their own lock implementation, such
 * as etcdctl, can use the same queue.
 *
 * <pre>
 *   name "jobs"        key        create revision
 *                  jobs/694d…a3        17     holds the lock
 *                  jobs/694d…b8        21     waits for the deletion of the key above
 *                  jobs/32695…         22     waits for the deletion of the key above
 * </pre>
 *
 * <p>Immutable; thread-safe.
 */
record LockQueue(LocalKvClient kv, ByteString name) {

  /** The result of joining the queue. */
  record Entry(LockTicket ticket, ByteString value, ResponseHeader header) {}

  /**
   * The position of a ticket.
   *
   * @param previous the key of the preceding ticket; empty for the first ticket
   * @param revision the revision at which the position was read
   */
  record Position(boolean exists, Optional<ByteString> previous, long revision) {}

  /** The key that holds the lock, if any, and the revision at which it was read. */
  record Holder(Optional<KeyValue> holder, long revision) {}

  /** Returns a new claim for one {@link #join}. It registers a call as a user of the lease's key, which several calls may share. */
  TicketClaim newClaim(long lease) {
    return kv.newClaim().setKey(keyOf(lease)).setLease(lease).build();
  }

  /**
   * Adds a ticket (a key) for a lease to the end of the queue, or returns the lease's existing ticket. The claim registers the
   * call as a user of that ticket. The result is empty if the abort of a call has fenced this join: it had no effect, and must be
   * repeated with a new claim.
   */
  CompletableFuture<Optional<Entry>> join(TicketClaim claim, ByteString value) {
    ByteString key = claim.getKey();
    long lease = claim.getLease();
    TxnRequest create =
        TxnRequest.newBuilder()
            .addCompare(createdAt(key, 0))
            .addSuccess(put(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease)))
            .addFailure(
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
            .build();
    return kv.txn(KvCommand.newBuilder().setTxn(create).setTicketClaim(claim))
        .thenApply(response ->
            response.getResponsesCount() == 0
                ? Optional.empty()
                : Optional.of(toEntry(key, value, response)));
  }

  private static Entry toEntry(ByteString key, ByteString value, TxnResponse response) {
    ResponseHeader header = response.getHeader();
    if (response.getSucceeded()) {
      return new Entry(new LockTicket(key, header.getRevision()), value, header);
    }
    KeyValue existing = response.getResponses(0).getResponseRange().getKvs(0);
    return new Entry(
        new LockTicket(key, existing.getCreateRevision()), existing.getValue(), header);
  }

  /**
   * Undoes one {@link #join} by withdrawing its claim, so that the call no longer counts as a user of the ticket. Idempotent.
   *
   * @param releasesIfLast whether to remove the ticket if no claim remains
   */
  CompletableFuture<TxnResponse> leave(TicketClaim claim, boolean releasesIfLast) {
    TxnRequest.Builder ifLast = TxnRequest.newBuilder();
    if (releasesIfLast) {
      ifLast.addSuccess(delete(claim.getKey()));
    }
    return kv.forCleanup().txn(KvCommand.newBuilder().setTxn(ifLast).setTicketClaim(claim));
  }

  /** Removes a ticket from the queue by deleting its key. Has no effect if the ticket no longer exists. */
  CompletableFuture<TxnResponse> release(LockTicket ticket) {
    return kv.txn(deleteIf(createdAt(ticket.key(), ticket.createRevision())));
  }

  /** Returns a transaction that deletes a key unless it was created after a revision. */
  static TxnRequest deleteIfCreatedBy(ByteString key, long revision) {
    return deleteIf(
        createdAt(key, revision + 1).toBuilder().setResult(Compare.CompareResult.LESS).build());
  }

  private static TxnRequest deleteIf(Compare condition) {
    return TxnRequest.newBuilder()
        .addCompare(condition)
        .addSuccess(delete(condition.getKey()))
        .build();
  }

  private static RequestOp delete(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /** Updates a ticket if it still exists, and attaches its key to the given lease; 0 keeps the current lease. */
  CompletableFuture<TxnResponse> updateValue(LockTicket ticket, long lease, ByteString value) {
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ticket.key()).setValue(value);
    return kv.txn(
        TxnRequest.newBuilder()
            .addCompare(createdAt(ticket.key(), ticket.createRevision()))
            .addSuccess(put(lease == 0 ? put.setIgnoreLease(true) : put.setLease(lease)))
            .build());
  }

  Position positionOf(LockTicket ticket, ReadView view, ResultMemory memory) {
    RangeRequest ownKey = RangeRequest.newBuilder().setKey(ticket.key()).setKeysOnly(true).build();
    boolean exists =
        view.range(ownKey, memory).getKvsList().stream()
            .anyMatch(kv -> kv.getCreateRevision() == ticket.createRevision());
    RangeRequest previous =
        tickets()
            .setMaxCreateRevision(ticket.createRevision() - 1)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setKeysOnly(true)
            .build();
    return new Position(
        exists,
        view.range(previous, memory).getKvsList().stream().findFirst().map(KeyValue::getKey),
        view.currentRevision());
  }

  /** Returns the key that holds the lock, with its value. Doesn't read the values of the waiting keys. */
  Holder holder(ReadView view, ResultMemory memory) {
    RangeRequest first =
        tickets().setSortOrder(RangeRequest.SortOrder.ASCEND).setKeysOnly(true).build();
    Optional<KeyValue> holder =
        view.range(first, memory).getKvsList().stream()
            .findFirst()
            .map(kv ->
                view.range(RangeRequest.newBuilder().setKey(kv.getKey()).build(), memory)
                    .getKvs(0));
    return new Holder(holder, view.currentRevision());
  }

  /** Returns a request for one ticket: the oldest one if sorted in ascending order, the newest one if descending. */
  private RangeRequest.Builder tickets() {
    return RangeRequest.newBuilder()
        .setKey(prefix())
        .setRangeEnd(prefixEnd())
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setLimit(1);
  }

  ByteString prefix() {
    return name.concat(ByteString.copyFromUtf8("/"));
  }

  /** The exclusive end of the range of keys with the prefix: "0" is the character after "/". */
  ByteString prefixEnd() {
    return name.concat(ByteString.copyFromUtf8("0"));
  }

  /** Returns the key of a lease's ticket: the prefix and the lease's id in signed hexadecimal. */
  private ByteString keyOf(long lease) {
    return prefix().concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  private static RequestOp put(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  /** Returns the condition that a key has this create revision; 0 means that the key doesn't exist. */
  private static Compare createdAt(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.CREATE)
        .setResult(Compare.CompareResult.EQUAL)
        .setCreateRevision(revision)
        .build();
  }
}
