package io.balsa.kv.simulator.keys;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.kv.call.Rpc;
import io.balsa.kv.proto.DeleteRangeResponse;
import io.balsa.kv.proto.PutResponse;
import io.balsa.kv.proto.RangeResponse;
import io.balsa.kv.proto.RangeStreamResponse;
import io.balsa.kv.proto.ResponseHeader;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.rpc.CallStatus;
import io.balsa.kv.simulator.client.CallOracle;
import io.balsa.kv.simulator.client.SimCall;
import io.balsa.kv.simulator.client.Statuses;
import io.balsa.kv.simulator.history.History;
import io.balsa.kv.simulator.history.MessageText;
import io.balsa.kv.simulator.run.StoreRun;
import io.balsa.kv.simulator.run.Workload;
import io.balsa.kv.state.RequestModel;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that the calls of the KV service, from all workloads, are strictly serializable. No search is needed, because
 * revisions give the order: each response must equal the model's at its revision, which must have been the cluster's newest
 * at some time while the member had the request. Conversely, each revision in the {@link KeySpace} needs its own request.
 */
public final class KeysOracle implements Workload, CallOracle {

  private static final String PROPERTY = "StrictSerializability";

  private static final KvError[] MODELLED_ERRORS = {
    KvError.EMPTY_KEY,
    KvError.KEY_NOT_FOUND,
    KvError.VALUE_PROVIDED,
    KvError.LEASE_PROVIDED,
    KvError.TOO_MANY_OPS,
    KvError.DUPLICATE_KEY,
    KvError.INVALID_SORT_OPTION,
    KvError.COMPACTED,
    KvError.FUTURE_REVISION
  };

  private final StoreRun run;
  private final Map<SimCall, Operation> open = new LinkedHashMap<>();

  /** The writes that may have had an effect, but have no response. */
  private final List<Operation> unknown = new ArrayList<>();

  private final BitSet acknowledgedRevisions = new BitSet();

  /** A request that a member has received, and the oldest state from which it may be answered. */
  private record Operation(
      SimCall call, Message request, long revision, long compacted, List<Message> responses) {}

  public KeysOracle(StoreRun run) {
    this.run = run;
  }

  @Override
  public void start() {
    run.cluster().clients().observe(this);
  }

  private History history() {
    return run.cluster().history();
  }

  @Override
  public void onRequest(SimCall call, Message request) {
    if (call.rpc().fullName().startsWith("etcdserverpb.KV/")) {
      boolean mayBeStale = RequestRules.isSerializable(request);
      long revision = mayBeStale ? 1 : history().revision();
      long compacted = mayBeStale ? -1 : history().compacted();
      open.put(call, new Operation(call, request, revision, compacted, new ArrayList<>(1)));
    }
  }

  @Override
  public void onSend(SimCall call, Message response) {
    Operation operation = open.get(call);
    if (operation != null) {
      operation.responses().add(response);
    }
  }

  @Override
  public void onMemberEnd(SimCall call, CallStatus status) {
    Operation operation = open.remove(call);
    if (operation == null) {
      return;
    }
    if (status.isOk()) {
      checkResponse(operation, merge(operation.responses()));
    } else if (call.rpc().has(Rpc.Trait.WRITE) && Statuses.isOutcomeUnknown(call.rpc(), status)) {
      unknown.add(operation);
    }
    for (KvError error : MODELLED_ERRORS) {
      if (Statuses.is(status, error) && !mayFail(operation, error)) {
        throw violation(operation, "has failed with " + error + " without a reason");
      }
    }
    // Only a physical compaction may fail with INTERNAL, which is how it reports a disk failure.
    if (status.code() == Code.INTERNAL && call.rpc() != Rpc.COMPACT) {
      throw violation(operation, "has failed with " + status.text());
    }
  }

  private static Message merge(List<Message> chunks) {
    if (!(chunks.get(0) instanceof RangeStreamResponse)) {
      return chunks.get(0);
    }
    RangeResponse.Builder whole = RangeResponse.newBuilder();
    chunks.forEach(chunk -> whole.mergeFrom(((RangeStreamResponse) chunk).getRangeResponse()));
    return whole.build();
  }

  private void checkResponse(Operation operation, Message response) {
    Set<KvError> errors = RequestRules.errors(operation.request());
    if (!errors.isEmpty()) {
      throw violation(operation, "has succeeded in spite of " + errors);
    }
    FieldDescriptor header =
        response.getDescriptorForType().findFieldByNumber(RangeResponse.HEADER_FIELD_NUMBER);
    long revision = ((ResponseHeader) response.getField(header)).getRevision();
    long before = hasWritten(response) ? revision - 1 : revision;
    if (before < operation.revision() || revision > history().revision()) {
      throw violation(operation, "was executed at revision " + before);
    }
    RequestModel.Outcome expected = evaluate(operation, before, operation.compacted());
    Message actual =
        response.toBuilder()
            .setField(header, ResponseHeader.newBuilder().setRevision(revision).build())
            .build();
    if (!expected.result().equals(actual)) {
      throw violation(
          operation,
          "has returned "
              + MessageText.of(actual)
              + " instead of "
              + MessageText.of(expected.result()));
    }
    if (before < revision) {
      if (!expected.events().equals(history().events(revision))
          || acknowledgedRevisions.get((int) revision)) {
        throw violation(
            operation, "isn't the one cause of " + MessageText.of(history().events(revision)));
      }
      acknowledgedRevisions.set((int) revision);
    }
    run.reach(before < revision ? "write checked" : "read checked");
  }

  private static boolean hasWritten(Message response) {
    if (response instanceof TxnResponse txn) {
      return txn.getResponsesList().stream()
          .anyMatch(op ->
              op.hasResponsePut()
                  || hasWritten(op.getResponseDeleteRange())
                  || (op.hasResponseTxn() && hasWritten(op.getResponseTxn())));
    }
    return response instanceof PutResponse
        || (response instanceof DeleteRangeResponse delete && delete.getDeleted() > 0);
  }

  private boolean mayFail(Operation operation, KvError error) {
    Set<KvError> errors = RequestRules.errors(operation.request());
    if (!errors.isEmpty()) {
      return errors.contains(error);
    }
    long compacted = history().compacted();
    if (error == KvError.COMPACTED
        && !operation.responses().isEmpty()
        && compacted > operation.revision()) {
      return true; // A stream doesn't delay the compaction of its revision.
    }
    for (long revision = history().revision(); revision >= operation.revision(); revision--) {
      if (evaluate(
                  operation,
                  revision,
                  error == KvError.COMPACTED ? compacted : operation.compacted())
              .result()
          == error) {
        return true;
      }
    }
    return false;
  }

  /** Returns the model's outcome. Assumes that every lease except {@code MISSING_LEASE} exists; the lease oracles check that. */
  private RequestModel.Outcome evaluate(Operation operation, long revision, long compacted) {
    return RequestModel.evaluate(
        operation.request(),
        history()::range,
        revision,
        compacted,
        lease -> lease != KeySpace.MISSING_LEASE);
  }

  /** Finds writes that were applied twice, or in spite of an error that denies any effect. */
  @Override
  public void check() {
    unknown.addAll(open.values());
    RequestMatching<SimCall> matching = new RequestMatching<>();
    for (int revision = 2; revision <= history().revision(); revision++) {
      if (!acknowledgedRevisions.get(revision)
          && history().events(revision).get(0).getKv().getKey().startsWith(KeySpace.ALL.key())) {
        matching.add(revision, possibleCauses(revision));
        run.reach("write applied without a response");
      }
    }
    List<Long> unexplained = matching.unexplained();
    if (!unexplained.isEmpty()) {
      throw run.violation(
          "AtMostOnce",
          "no request is left to explain %s",
          MessageText.of(history().events(unexplained.get(0))));
    }
  }

  private List<SimCall> possibleCauses(long revision) {
    return unknown.stream()
        .filter(operation -> operation.revision() < revision)
        .filter(operation ->
            evaluate(operation, revision - 1, operation.compacted())
                .events()
                .equals(history().events(revision)))
        .map(Operation::call)
        .toList();
  }

  private AssertionError violation(Operation operation, String problem) {
    return run.violation(
        PROPERTY,
        "%s %s, between revisions %d and %d, %s",
        operation.call(),
        MessageText.of(operation.request()),
        operation.revision(),
        history().revision(),
        problem);
  }
}
