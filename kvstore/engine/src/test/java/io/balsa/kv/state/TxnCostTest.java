package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.bytes;
import static io.balsa.kv.state.KvFixture.putOp;
import static io.balsa.kv.state.KvFixture.putRequest;
import static io.balsa.kv.state.KvFixture.txnOp;
import static io.balsa.kv.state.KvFixture.txnRequest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.api.KvError;
import io.balsa.kv.model.ResultMemory;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.TxnRequest;
import io.balsa.kv.proto.command.KvCommand;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Small transactions that touch much data. */
final class TxnCostTest {
  private final KvFixture kv = new KvFixture();

  @AfterEach
  void close() {
    kv.close();
  }

  @Test
  void txnCopiesAtMostSixteenMebibytes() {
    kv.apply(copyValues(16));
    KvCommand.Builder tooMany = copyValues(17);
    long revision = kv.revision();

    assertThat(kv.refused(tooMany)).isEqualTo(KvError.TOO_MANY_COPIES);
    assertThat(kv.revision()).isEqualTo(revision);
  }

  @Test
  void txnThatEtcdHasCommittedCopiesAnyAmount() {
    kv.apply(copyValues(17).setFromEtcd(true));

    assertThat(kv.get("k16", 0).getVersion()).isEqualTo(2);
  }

  @Test
  void compareOfARangeCanBeCancelled() {
    kv.put("b", "1");
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("z")))
            .build();
    ResultMemory cancelled =
        new ResultMemory() {
          @Override
          public void reserve(long bytes) {}

          @Override
          public void onRow() {
            throw new CancellationException();
          }
        };

    try (ReadView view = kv.machine.view()) {
      assertThatThrownBy(() -> view.txnReadOnly(txn, cancelled))
          .isInstanceOf(CancellationException.class);
    }
  }

  /** Writes values of 1 MiB, and returns a transaction that copies them after another write. */
  private KvCommand.Builder copyValues(int count) {
    TxnRequest.Builder copies = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      kv.put("k" + i, "v".repeat(1 << 20));
      copies.addSuccessBuilder().setRequestPut(putRequest("k" + i, "").setIgnoreValue(true));
    }
    return KvCommand.newBuilder().setTxn(txnRequest(putOp("first", "1"), txnOp(copies.build())));
  }
}
