package io.balsa.kv.ctl.undo;

import io.balsa.kv.api.KvError;
import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.undo.UndoRules.OnConflict;
import io.balsa.kv.ctl.undo.UndoRules.Step;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Combines the writes of single keys into transactions, and splits those that the cluster refuses. Not thread-safe. */
final class UndoWriter {
  /** The default of {@code --max-txn-ops}. */
  private static final int BATCH_KEYS = 128;

  /** gRPC accepts this size with any {@code --max-request-bytes}, so a refusal is the store's own. */
  private static final int BATCH_BYTES = 512 * 1024;

  private final Client client;
  private final OnConflict onConflict;
  private final List<TxnRequest> batch = new ArrayList<>();
  private long batchBytes;
  private long written;

  UndoWriter(Client client, OnConflict onConflict) {
    this.client = client;
    this.onConflict = onConflict;
  }

  /** Returns a transaction that executes a step unless its key has changed since the preview. */
  static TxnRequest guarded(Step step) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    long revision = step.current().map(KeyValue::getModRevision).orElse(0L);
    txn.addCompareBuilder()
        .setKey(step.key())
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(revision);
    RequestOp.Builder op = txn.addSuccessBuilder();
    if (step.wanted().isPresent()) {
      KeyValue old = step.wanted().get();
      op.getRequestPutBuilder()
          .setKey(step.key())
          .setValue(old.getValue())
          .setLease(old.getLease());
    } else {
      op.getRequestDeleteRangeBuilder().setKey(step.key());
    }
    return txn.build();
  }

  /** Executes a plan and returns the number of written keys. */
  long write(UndoPlan plan) throws IOException {
    plan.forEach(this::add);
    send(batch);
    return written;
  }

  private void add(TxnRequest write) {
    if (batch.size() == BATCH_KEYS || batchBytes + write.getSerializedSize() > BATCH_BYTES) {
      send(batch);
      batch.clear();
      batchBytes = 0;
    }
    batch.add(write);
    batchBytes += write.getSerializedSize();
  }

  private void send(List<TxnRequest> writes) {
    if (writes.isEmpty() || tryCommit(writes)) {
      written += writes.size();
    } else if (writes.size() == 1) {
      client.err().println("skipped " + firstKey(writes) + ": it has changed since the preview");
    } else {
      send(writes.subList(0, writes.size() / 2));
      send(writes.subList(writes.size() / 2, writes.size()));
    }
  }

  private boolean tryCommit(List<TxnRequest> writes) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    writes.forEach(txn::mergeFrom);
    if (onConflict == OnConflict.overwrite) {
      txn.clearCompare();
    }
    try {
      boolean isWritten = client.store().kv().txn(txn.build()).getSucceeded();
      if (!isWritten && onConflict == OnConflict.refuse) {
        throw stopped("a key has changed since the preview");
      }
      return isWritten;
    } catch (StatusRuntimeException e) {
      boolean isTooLarge =
          StoreErrors.is(e, KvError.TOO_MANY_OPS) || StoreErrors.is(e, KvError.REQUEST_TOO_LARGE);
      if (isTooLarge && writes.size() > 1) {
        return false;
      }
      String outcome = StoreErrors.isOutcomeUnknown(e) ? " has an unknown outcome: " : " failed: ";
      throw stopped(
          "the transaction with "
              + firstKey(writes)
              + outcome
              + CallFailure.describe(e.getStatus()));
    }
  }

  private String firstKey(List<TxnRequest> writes) {
    return client.printer().text(writes.get(0).getCompare(0).getKey());
  }

  private CtlException stopped(String reason) {
    return new CtlException(
        "stopped after "
            + written
            + " keys: "
            + reason
            + ". Repeat the command to see what remains");
  }
}
