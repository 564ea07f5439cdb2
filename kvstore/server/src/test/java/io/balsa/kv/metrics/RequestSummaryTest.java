package io.balsa.kv.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RangeRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import org.junit.jupiter.api.Test;

final class RequestSummaryTest {

  @Test
  void keysAreEscapedAndValuesOmitted() {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a\n\"b"))
            .setValue(ByteString.copyFromUtf8("secret"))
            .build();
    assertThat(RequestSummary.of(put)).isEqualTo("key \"a\\n\\\"b\"");
    TxnRequest txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build();
    assertThat(RequestSummary.of(txn)).isEqualTo("1 operations, first key \"a\\n\\\"b\"");
  }

  @Test
  void rangesShowBothEndsAndLongKeysAreCut() {
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("b".repeat(101)))
            .build();
    assertThat(RequestSummary.of(range)).isEqualTo("key \"a\" to \"" + "b".repeat(100) + "…\"");
  }
}
