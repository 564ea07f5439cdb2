package io.balsa.kv.ctl.undo;

import io.balsa.kv.client.StoreErrors;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.undo.UndoRules.OnConflict;
import io.balsa.kv.ctl.undo.UndoRules.Step;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.KVGrpc;
import io.balsa.kv.proto.KeyValue;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;

/** Writes one key per revision, pipelined and in the order of the plan. Not thread-safe. */
final class UndoWriter {
  /*
   * Concurrent calls can overtake each other. A pipelined write therefore requires that the key of
   * the preceding write has changed since the preview. If a write fails, so do all later ones. They
   * are sent again (go-back-N), the first one alone: only its failure is a conflict or an error.
   */

  private static final int WINDOW_KEYS_MAX = 128;
  private static final int WINDOW_BYTES = 1 << 20;

  private record Call(TxnRequest write, boolean isPipelined, Future<TxnResponse> response) {}

  private final Client client;
  private final OnConflict onConflict;
  private final UndoPlan plan;
  private final Progress written;
  private final Deque<TxnRequest> unsent = new ArrayDeque<>();
  private final Deque<Call> inFlight = new ArrayDeque<>();
  private long inFlightBytes;

  /** The limit of calls in flight. It grows with each success, and returns to 1 after a failure. */
  private int window = 1;

  UndoWriter(Client client, OnConflict onConflict, UndoPlan plan) {
    this.client = client;
    this.onConflict = onConflict;
    this.plan = plan;
    this.written = new Progress(client.err(), "of " + plan.size() + " keys written");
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

  /** Executes the plan and returns the number of written keys. */
  long write() throws IOException {
    plan.forEach(write -> {
      unsent.add(write);
      sendAll();
    });
    while (!inFlight.isEmpty()) {
      awaitOldest();
      sendAll();
    }
    return written.count();
  }

  private void sendAll() {
    while (!unsent.isEmpty()) {
      if (inFlight.size() < window && inFlightBytes < WINDOW_BYTES) {
        send(unsent.remove());
      } else {
        awaitOldest();
      }
    }
  }

  private void send(TxnRequest write) {
    TxnRequest.Builder txn = write.toBuilder();
    if (onConflict == OnConflict.overwrite) {
      txn.clearCompare();
    }
    boolean isPipelined = !inFlight.isEmpty();
    if (isPipelined) {
      Compare unchanged = inFlight.getLast().write.getCompare(0);
      txn.addCompare(unchanged.toBuilder().setResult(Compare.CompareResult.NOT_EQUAL));
    }
    var response = KVGrpc.newFutureStub(client.store().channel()).txn(txn.build());
    inFlight.add(new Call(write, isPipelined, response));
    inFlightBytes += write.getSerializedSize();
  }

  /** Waits for the oldest call. If it must be repeated, also waits for all others. */
  private void awaitOldest() {
    Deque<TxnRequest> failed = new ArrayDeque<>();
    do {
      Call call = inFlight.remove();
      inFlightBytes -= call.write.getSerializedSize();
      if (!await(call)) {
        failed.push(call.write);
      }
    } while (!failed.isEmpty() && !inFlight.isEmpty());
    failed.forEach(unsent::addFirst);
    window = failed.isEmpty() ? Math.min(window + 1, WINDOW_KEYS_MAX) : 1;
  }

  /** Waits for a write's response. Returns false if the write must be repeated. */
  private boolean await(Call call) {
    try {
      if (Client.await(call.response).getSucceeded()) {
        written.increment();
      } else if (call.isPipelined) {
        return false;
      } else {
        resolveConflict(call.write);
      }
      return true;
    } catch (StatusRuntimeException e) {
      boolean isUnknown = StoreErrors.isOutcomeUnknown(e);
      if (call.isPipelined && !isUnknown) {
        return false;
      }
      String outcome = isUnknown ? " has an unknown outcome: " : " failed: ";
      throw stopped(
          "the write of " + keyOf(call.write) + outcome + CallFailure.describe(e.getStatus()));
    }
  }

  private void resolveConflict(TxnRequest write) {
    if (hasWantedState(write)) {
      written.increment(); // A call of an interrupted run can take effect after the preview.
    } else if (onConflict == OnConflict.refuse) {
      throw stopped(keyOf(write) + " has changed since the preview");
    } else {
      client.err().println("skipped " + keyOf(write) + ": it has changed since the preview");
    }
  }

  private boolean hasWantedState(TxnRequest write) {
    var request = RangeRequest.newBuilder().setKey(write.getCompare(0).getKey());
    List<KeyValue> now = client.store().kv().range(request.build()).getKvsList();
    if (!write.getSuccess(0).hasRequestPut()) {
      return now.isEmpty();
    }
    PutRequest put = write.getSuccess(0).getRequestPut();
    return now.stream()
        .anyMatch(kv -> kv.getValue().equals(put.getValue()) && kv.getLease() == put.getLease());
  }

  private String keyOf(TxnRequest write) {
    return client.printer().text(write.getCompare(0).getKey());
  }

  private CtlException stopped(String reason) {
    return new CtlException(
        "stopped after %d keys: %s. To continue, repeat the command with the options above"
            .formatted(written.count(), reason));
  }
}
