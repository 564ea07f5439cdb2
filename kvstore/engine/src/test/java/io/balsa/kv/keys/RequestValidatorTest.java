package io.balsa.kv.keys;

import static io.balsa.kv.keys.Requests.deleteOp;
import static io.balsa.kv.keys.Requests.exists;
import static io.balsa.kv.keys.Requests.get;
import static io.balsa.kv.keys.Requests.getOp;
import static io.balsa.kv.keys.Requests.put;
import static io.balsa.kv.keys.Requests.putOp;
import static io.balsa.kv.keys.Requests.txn;
import static io.balsa.kv.keys.Requests.txnOp;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvException;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.DeleteRangeRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class RequestValidatorTest {
  private final RequestValidator check = new RequestValidator(128, () -> 1 << 20);

  @Test
  void requestWithoutKeyIsRejected() {
    rejected(KvError.EMPTY_KEY, () -> check.range(get("")));
    rejected(KvError.EMPTY_KEY, () -> check.put(put("", "v")));
    rejected(KvError.EMPTY_KEY, () -> check.deleteRange(DeleteRangeRequest.getDefaultInstance()));
    rejected(KvError.EMPTY_KEY, () -> check.txn(txn(List.of(getOp("")), List.of())));
    rejected(KvError.EMPTY_KEY, () -> check.txn(txn(List.of(), List.of(putOp("")))));
    rejected(
        KvError.EMPTY_KEY,
        () -> check.txn(TxnRequest.newBuilder().addCompare(Compare.newBuilder()).build()));
    rejected(
        KvError.EMPTY_KEY,
        () -> check.txn(txn(List.of(txnOp(List.of(), List.of(deleteOp("")))), List.of())));
    accepted(() -> check.range(get("\0")));
  }

  @Test
  void unknownSortOrderOrTargetIsRejected() {
    for (FieldDescriptor field : RangeRequest.getDescriptor().getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
        int undefined = field.getEnumType().getValues().size();
        EnumValueDescriptor value =
            field.getEnumType().findValueByNumberCreatingIfUnknown(undefined);
        rejected(
            KvError.INVALID_SORT_OPTION,
            () -> check.range(get("k").toBuilder().setField(field, value).build()));
      }
    }
    accepted(() ->
        check.range(
            get("k").toBuilder()
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setSortTarget(RangeRequest.SortTarget.VALUE)
                .build()));
  }

  @Test
  void ignoredValueOrLeaseMustBeEmpty() {
    rejected(
        KvError.VALUE_PROVIDED,
        () -> check.put(put("k", "v").toBuilder().setIgnoreValue(true).build()));
    rejected(
        KvError.LEASE_PROVIDED,
        () -> check.put(put("k", "v").toBuilder().setIgnoreLease(true).setLease(7).build()));
    accepted(() ->
        check.put(put("k", "").toBuilder().setIgnoreValue(true).setIgnoreLease(true).build()));
  }

  @Test
  void emptyOperationIsRejected() {
    RequestOp nothing = RequestOp.getDefaultInstance();
    rejected(KvError.KEY_NOT_FOUND, () -> check.txn(txn(List.of(nothing), List.of())));
  }

  @Test
  void limitAppliesToTheLongestListOfATxn() {
    accepted(() -> check.txn(txn(gets(127), gets(127))));
    accepted(() -> check.txn(txn(gets(128), gets(128))));
    rejected(KvError.TOO_MANY_OPS, () -> check.txn(txn(gets(129), List.of())));
    rejected(KvError.TOO_MANY_OPS, () -> check.txn(txn(List.of(), gets(129))));
    accepted(() -> check.txn(compares(128)));
    rejected(KvError.TOO_MANY_OPS, () -> check.txn(compares(129)));
  }

  @Test
  void nestedTxnIsLimitedToTheRemainingOperations() {
    accepted(() -> check.txn(txn(List.of(txnOp(gets(126), List.of())), List.of())));
    accepted(() -> check.txn(txn(List.of(txnOp(gets(127), List.of())), List.of())));
    rejected(
        KvError.TOO_MANY_OPS,
        () -> check.txn(txn(List.of(txnOp(gets(128), List.of())), List.of())));
    // Each of two nested transactions may use all that remains of their parent's operation limit.
    RequestOp large = txnOp(gets(126), List.of());
    accepted(() -> check.txn(txn(List.of(large, large), List.of())));
  }

  @Test
  void limitAlsoAppliesToTheDepth() {
    accepted(() -> check.txn(nested(128)));
    rejected(KvError.TOO_MANY_OPS, () -> check.txn(nested(129)));
  }

  @Test
  void singleOperationsAreValidatedBeforeDuplicateKeys() {
    rejected(
        KvError.EMPTY_KEY,
        () -> check.txn(txn(List.of(putOp("a"), putOp("a"), putOp("")), List.of())));
  }

  @Test
  void writingTxnMayScanAKeySixteenTimes() {
    Compare all = exists("\0").toBuilder().setRangeEnd(Requests.bytes("\0")).build();
    TxnRequest sixteen = txn(List.of(deleteOp("b", "c"), txnOp(scans(15), gets(100))), List.of());
    TxnRequest seventeen = sixteen.toBuilder().addCompare(all).build();

    accepted(() -> check.txn(sixteen));
    rejected(KvError.TOO_MANY_SCANS, () -> check.txn(seventeen));
    accepted(() -> new RequestValidator(17 * 8, () -> 1 << 20).txn(seventeen));
  }

  @Test
  void singleKeyCountsAsScanUnlessItsValueIsReturned() {
    for (RangeRequest.Builder read :
        List.of(
            get("a").toBuilder().setRevision(2),
            get("a").toBuilder().setCountOnly(true),
            get("a").toBuilder().setKeysOnly(true),
            get("a").toBuilder().setMinModRevision(9))) {
      RequestOp op = RequestOp.newBuilder().setRequestRange(read).build();
      accepted(() -> check.txn(txn(Collections.nCopies(16, op), List.of(putOp("b")))));
      rejected(
          KvError.TOO_MANY_SCANS,
          () -> check.txn(txn(Collections.nCopies(17, op), List.of(putOp("b")))));
    }
    TxnRequest compares =
        txn(List.of(putOp("b")), List.of()).toBuilder()
            .addAllCompare(Collections.nCopies(16, exists("a")))
            .build();
    accepted(() -> check.txn(compares.toBuilder().addCompare(exists("a\0")).build()));
    rejected(
        KvError.TOO_MANY_SCANS,
        () -> check.txn(compares.toBuilder().addCompare(exists("a")).build()));
  }

  @Test
  void adjacentAndEmptyRangesDoNotOverlap() {
    List<RequestOp> adjacent =
        IntStream.range(100, 228).mapToObj(i -> deleteOp("k" + i, "k" + (i + 1))).toList();
    accepted(() -> check.txn(txn(adjacent, Collections.nCopies(128, deleteOp("z", "a")))));
    rejected(KvError.TOO_MANY_SCANS, () -> check.txn(txn(scans(17), List.of(deleteOp("z", "a")))));
  }

  @Test
  void onlyNestingExceedsTheScansOfAReadOnlyTxn() {
    accepted(() -> check.txn(txn(scans(128), scans(128))));
    rejected(
        KvError.TOO_MANY_SCANS,
        () -> check.txn(txn(Collections.nCopies(64, txnOp(scans(64), List.of())), List.of())));
  }

  @Test
  void txnWithOnlyRangesIsReadOnly() {
    assertThat(RequestValidator.isReadOnly(txn(gets(2), gets(1)))).isTrue();
    assertThat(RequestValidator.isReadOnly(txn(List.of(), List.of()))).isTrue();
    assertThat(RequestValidator.isReadOnly(txn(gets(1), List.of(putOp("a"))))).isFalse();
    assertThat(RequestValidator.isReadOnly(txn(List.of(txnOp(gets(1), List.of())), List.of())))
        .isTrue();
    assertThat(
            RequestValidator.isReadOnly(
                txn(List.of(txnOp(gets(1), List.of(putOp("a")))), List.of())))
        .isFalse();
  }

  @Test
  void txnIsSerializableIfAllRangesAre() {
    RequestOp stale =
        RequestOp.newBuilder().setRequestRange(get("a").toBuilder().setSerializable(true)).build();
    assertThat(RequestValidator.isSerializable(txn(List.of(stale), List.of(stale)))).isTrue();
    assertThat(RequestValidator.isSerializable(txn(List.of(stale), List.of(getOp("a"))))).isFalse();
    assertThat(RequestValidator.isSerializable(txn(List.of(), List.of()))).isTrue();
    assertThat(
            RequestValidator.isSerializable(
                txn(List.of(txnOp(List.of(stale), List.of())), List.of())))
        .isFalse();
  }

  private static List<RequestOp> gets(int count) {
    return Collections.nCopies(count, getOp("k"));
  }

  private static List<RequestOp> scans(int count) {
    var range = get("a").toBuilder().setRangeEnd(Requests.bytes("z"));
    return Collections.nCopies(count, RequestOp.newBuilder().setRequestRange(range).build());
  }

  private static TxnRequest compares(int count) {
    return TxnRequest.newBuilder().addAllCompare(Collections.nCopies(count, exists("k"))).build();
  }

  private static TxnRequest nested(int depth) {
    RequestOp innermost = getOp("k");
    return txn(
        List.of(
            IntStream.range(1, depth)
                .boxed()
                .reduce(
                    innermost,
                    (op, level) -> txnOp(List.of(op), List.of()),
                    (left, right) -> right)),
        List.of());
  }

  private static void rejected(KvError error, ThrowingCallable request) {
    assertThatThrownBy(request)
        .isInstanceOfSatisfying(KvException.class, e -> assertThat(e.error()).isEqualTo(error));
  }

  private static void accepted(ThrowingCallable request) {
    assertThatCode(request).doesNotThrowAnyException();
  }
}
