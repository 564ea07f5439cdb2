package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static io.balsa.kv.state.KvFixture.deleteOp;
import static io.balsa.kv.state.KvFixture.putOp;
import static io.balsa.kv.state.KvFixture.putRequest;
import static io.balsa.kv.state.KvFixture.rangeOp;
import static io.balsa.kv.state.KvFixture.txnOp;
import static io.balsa.kv.state.KvFixture.txnRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.balsa.kv.api.KvError;
import io.balsa.kv.model.UnknownCommandException;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.Compare.CompareResult;
import io.balsa.kv.proto.Compare.CompareTarget;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.TxnResponse;
import io.balsa.kv.proto.command.KvCommand;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.EntryId;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules of revisions, transactions and compares. */
class RevisionRulesTest {
  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void emptyStoreHasRevisionOne() {
    assertThat(kv.revision()).isEqualTo(1);
    assertThat(kv.put("a", "1").getHeader().getRevision()).isEqualTo(2);
    assertThat(kv.revision()).isEqualTo(2);
  }

  @Test
  void headerOfHistoricalReadContainsCurrentRevision() {
    kv.put("a", "1");
    kv.put("a", "2");
    var response = kv.range(RangeRequest.newBuilder().setKey(bytes("a")).setRevision(2));
    assertThat(response.getHeader().getRevision()).isEqualTo(3);
    assertThat(response.getKvs(0).getValue()).isEqualTo(bytes("1"));
  }

  @Test
  void changesOfTransactionShareOneRevisionInOrder() {
    kv.put("x", "0");
    kv.txn(putOp("b", "1"), deleteOp("x", ""), putOp("a", "2"));
    assertThat(kv.history(3)).containsExactly("3 put b=1", "3 del x was 0", "3 put a=2");
    assertThat(kv.get("a", 0).getModRevision()).isEqualTo(3);
  }

  @Test
  void writtenAndDeletedKeysAreCounted() {
    kv.put("x", "0");
    kv.txn(putOp("b", "1"), deleteOp("x", ""), putOp("a", "2"));
    kv.delete("nothing");
    assertThat(kv.machine.operations().puts()).isEqualTo(3);
    assertThat(kv.machine.operations().deletes()).isEqualTo(1);
  }

  @Test
  void commandWithoutChangeCreatesNoRevision() {
    kv.put("a", "1");
    assertThat(kv.delete("nothing").getHeader().getRevision()).isEqualTo(2);
    assertThat(kv.txn(rangeOp("a", 0), deleteOp("no", "")).getHeader().getRevision()).isEqualTo(2);
    kv.grant(7, 60);
    kv.compact(2);
    kv.apply(KvCommand.newBuilder().setPut(putRequest("b", "1").setLease(99)));
    assertThat(kv.revision()).isEqualTo(2);
  }

  @Test
  void putOfSameValueCreatesNewVersion() {
    kv.put("a", "1");
    kv.put("a", "1");
    assertThat(kv.get("a", 0).getVersion()).isEqualTo(2);
    assertThat(kv.get("a", 0).getModRevision()).isEqualTo(3);
  }

  @Test
  void deleteResetsVersionAndCreateRevision() {
    kv.put("a", "1");
    kv.put("a", "2");
    kv.delete("a");
    kv.put("a", "3");
    assertThat(kv.get("a", 0).getVersion()).isEqualTo(1);
    assertThat(kv.get("a", 0).getCreateRevision()).isEqualTo(5);
    assertThat(kv.get("a", 3).getVersion()).isEqualTo(2);
    assertThat(kv.get("a", 4).getVersion()).isZero();
  }

  @Test
  void deleteAndPutOfOneKeyInOneRevisionAreBothRecorded() {
    kv.put("a", "1");
    kv.txn(deleteOp("a", "\0"), putOp("a", "2"));
    assertThat(kv.get("a", 0).getVersion()).isEqualTo(1);
    assertThat(kv.get("a", 0).getCreateRevision()).isEqualTo(3);
    kv.txn(putOp("b", "1"), deleteOp("b", "\0"));
    assertThat(kv.value("b")).isEmpty();
    assertThat(kv.history(3)).containsExactly("3 del a was 1", "3 put a=2", "4 put b=1", "4 del b");
    assertThat(kv.get("a", 3).getValue()).isEqualTo(bytes("2"));
  }

  @Test
  void nestedResponsesContainRevisionAtTheirPosition() {
    kv.put("a", "1");
    TxnResponse response =
        kv.txn(
            rangeOp("a", 0), putOp("a", "2"), rangeOp("a", 0), txnOp(txnRequest(rangeOp("a", 0))));
    assertThat(response.getHeader().getRevision()).isEqualTo(3);
    assertThat(response.getResponses(0).getResponseRange().getHeader().getRevision()).isEqualTo(2);
    assertThat(response.getResponses(1).getResponsePut().getHeader().getRevision()).isEqualTo(3);
    var readsItsWrites = response.getResponses(2).getResponseRange();
    assertThat(readsItsWrites.getHeader().getRevision()).isEqualTo(3);
    assertThat(readsItsWrites.getKvs(0).getModRevision()).isEqualTo(3);
    assertThat(response.getResponses(3).getResponseTxn().hasHeader()).isTrue();
    assertThat(response.getResponses(3).getResponseTxn().getHeader().getRevision()).isZero();
  }

  @Test
  void nestedCompareReadsStateBeforeTransaction() {
    TxnRequest ifAbsent =
        TxnRequest.newBuilder()
            .addCompare(compare("a", CompareTarget.VERSION, CompareResult.EQUAL))
            .addSuccess(putOp("seen", "absent"))
            .addFailure(putOp("seen", "present"))
            .build();
    kv.txn(putOp("a", "1"), txnOp(ifAbsent));
    assertThat(kv.value("seen")).isEqualTo("absent");
  }

  @Test
  void rangeAtPreviousRevisionIgnoresOwnTransaction() {
    kv.put("a", "1");
    TxnResponse response = kv.txn(putOp("a", "2"), rangeOp("a", 2));
    assertThat(response.getResponses(1).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("1"));
  }

  @Test
  void invalidTransactionHasNoEffect() {
    kv.put("a", "1");
    kv.put("a", "2");
    RequestOp unknownLease =
        RequestOp.newBuilder().setRequestPut(putRequest("b", "1").setLease(5)).build();
    assertRefused(KvError.LEASE_NOT_FOUND, putOp("a", "3"), unknownLease);
    assertRefused(KvError.KEY_NOT_FOUND, putOp("a", "3"), RequestOp.getDefaultInstance());
    assertRefused(KvError.EMPTY_KEY, putOp("a", "3"), putOp("", "3"));
    assertThat(kv.revision()).isEqualTo(3);
    assertThat(kv.value("a")).isEqualTo("2");
  }

  @Test
  void transactionReadsOnlyAvailableRevisions() {
    kv.put("a", "1");
    kv.put("a", "2");
    kv.compact(3);
    assertRefused(KvError.COMPACTED, rangeOp("a", 2));
    assertRefused(KvError.FUTURE_REVISION, rangeOp("a", 4));
  }

  @Test
  void undefinedEnumValuesAreRejected() {
    for (FieldDescriptor field : RangeRequest.getDescriptor().getFields()) {
      if (field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
        RangeRequest.Builder range = RangeRequest.newBuilder().setKey(bytes("a"));
        range.setField(field, field.getEnumType().findValueByNumberCreatingIfUnknown(99));
        assertRefused(
            KvError.INVALID_SORT_OPTION, RequestOp.newBuilder().setRequestRange(range).build());
      }
    }
  }

  private void assertRefused(KvError error, RequestOp... ops) {
    assertThat(kv.refused(KvCommand.newBuilder().setTxn(txnRequest(ops)))).isEqualTo(error);
    assertThat(kv.refused(KvCommand.newBuilder().setTxn(txnRequest(txnOp(txnRequest(ops))))))
        .isEqualTo(error);
  }

  /** Outside a transaction a negative revision means the current one. Within a transaction it is compared like any other. */
  @Test
  void negativeRevisionInTransactionIsCompacted() {
    kv.put("a", "1");
    assertThat(kv.txn(rangeOp("a", -1)).getResponses(0).getResponseRange().getCount()).isOne();
    assertRefused(KvError.COMPACTED, rangeOp("a", -2));
    kv.compact(1);
    assertRefused(KvError.COMPACTED, rangeOp("a", -1));
    assertThat(kv.get("a", -1).getValue()).isEqualTo(bytes("1"));
  }

  @Test
  void putReportsMissingLeaseBeforeMissingKeyAsInEtcd() {
    PutRequest.Builder neither = putRequest("no", "").setIgnoreValue(true).setLease(99);
    assertThat(kv.refused(KvCommand.newBuilder().setPut(neither)))
        .isEqualTo(KvError.LEASE_NOT_FOUND);
    assertRefused(
        KvError.LEASE_NOT_FOUND, RequestOp.newBuilder().setRequestPut(neither.build()).build());
  }

  /** As in etcd, {@code prev_kv} is the version before the whole revision. */
  @Test
  void prevKvIsTheVersionBeforeTheRevision() {
    kv.put("old", "1");
    kv.txn(putOp("old", "2"), deleteOp("old", "\0"));
    kv.txn(putOp("new", "3"), deleteOp("new", "\0"));
    List<String> expected =
        List.of("3 put old=2 was 1", "3 del old was 1", "4 put new=3", "4 del new");
    assertThat(kv.history(3)).isEqualTo(expected);
  }

  /**
   * Without a sort order, only the first {@code limit + 1} keys are sorted. That is surprising, but etcd does so, and clients may
   * rely on it.
   */
  @Test
  void sortTargetWithoutOrderSortsOnlyLimitedKeys() {
    kv.put("c", "1");
    kv.put("b", "1");
    kv.put("a", "1");
    RangeRequest.Builder two =
        RangeRequest.newBuilder()
            .setKey(bytes("a"))
            .setRangeEnd(bytes("z"))
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setLimit(1);
    assertThat(kv.range(two).getKvs(0).getKey()).isEqualTo(bytes("b"));
    assertThat(kv.range(two).getMore()).isTrue();
    assertThat(kv.range(two).getCount()).isEqualTo(3);
    RangeRequest.Builder ordered = two.clone().setSortOrder(RangeRequest.SortOrder.ASCEND);
    assertThat(kv.range(ordered).getKvs(0).getKey()).isEqualTo(bytes("c"));
  }

  @Test
  void ignoreValueAndIgnoreLeaseKeepCurrentFields() {
    kv.grant(7, 60);
    kv.put("a", "1", 7);
    kv.apply(KvCommand.newBuilder().setPut(putRequest("a", "").setIgnoreValue(true)));
    assertThat(kv.value("a")).isEqualTo("1");
    assertThat(kv.get("a", 0).getLease()).isZero();
    kv.put("a", "2", 7);
    kv.apply(KvCommand.newBuilder().setPut(putRequest("a", "3").setIgnoreLease(true)));
    assertThat(kv.get("a", 0).getLease()).isEqualTo(7);
    assertThat(kv.refused(KvCommand.newBuilder().setPut(putRequest("a", "x").setIgnoreValue(true))))
        .isEqualTo(KvError.VALUE_PROVIDED);
    assertThat(
            kv.refused(
                KvCommand.newBuilder()
                    .setPut(putRequest("a", "").setIgnoreLease(true).setLease(7))))
        .isEqualTo(KvError.LEASE_PROVIDED);
    assertThat(kv.refused(KvCommand.newBuilder().setPut(putRequest("z", "").setIgnoreValue(true))))
        .isEqualTo(KvError.KEY_NOT_FOUND);
  }

  @Test
  void missingKeyComparesAsZeroExceptByValue() {
    for (CompareTarget number :
        new CompareTarget[] {
          CompareTarget.VERSION, CompareTarget.CREATE, CompareTarget.MOD, CompareTarget.LEASE
        }) {
      assertThat(kv.holds(compare("no", number, CompareResult.EQUAL))).isTrue();
      assertThat(kv.holds(compare("no", number, CompareResult.GREATER))).isFalse();
    }
    for (CompareResult result : CompareResult.values()) {
      if (result != CompareResult.UNRECOGNIZED) {
        assertThat(kv.holds(compare("no", CompareTarget.VALUE, result))).isFalse();
      }
    }
  }

  @Test
  void rangeCompareMustHoldForEveryKey() {
    kv.put("a", "1");
    kv.put("b", "1");
    Compare.Builder sameValue =
        compare("a", CompareTarget.VALUE, CompareResult.EQUAL)
            .setRangeEnd(bytes("c"))
            .setValue(bytes("1"));
    assertThat(kv.holds(sameValue)).isTrue();
    kv.put("b", "2");
    assertThat(kv.holds(sameValue)).isFalse();
  }

  @Test
  void valueOfOtherCompareTargetIsZeroAndUnknownOperatorHolds() {
    kv.put("a", "1");
    assertThat(kv.holds(compare("a", CompareTarget.VERSION, CompareResult.GREATER).setLease(50)))
        .isTrue();
    assertThat(kv.holds(compare("a", CompareTarget.VERSION, CompareResult.EQUAL).setResultValue(9)))
        .isTrue();
  }

  private static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
    return Compare.newBuilder().setKey(bytes(key)).setTarget(target).setResult(result);
  }

  @Test
  void undecodableCommandStopsNode() {
    kv.put("a", "1");
    KvCommand future = KvCommand.newBuilder().setVersion(2).setPut(putRequest("a", "2")).build();
    for (byte[] unknown :
        new byte[][] {
          future.toByteArray(),
          KvCommand.newBuilder().setVersion(1).build().toByteArray(),
          {(byte) 0xff, 1, 2},
          {}
        }) {
      EntryId next = new EntryId(kv.term, 2);
      assertThatThrownBy(() -> kv.machine.apply(next, Bytes.wrap(unknown)))
          .isInstanceOf(UnknownCommandException.class);
    }
    assertThat(kv.machine.lastApplied().index()).isEqualTo(1);
    assertThat(kv.value("a")).isEqualTo("1");
  }
}
