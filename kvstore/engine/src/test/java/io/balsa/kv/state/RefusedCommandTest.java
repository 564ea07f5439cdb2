package io.balsa.kv.state;

import static io.balsa.kv.state.KvFixture.deleteOp;
import static io.balsa.kv.state.KvFixture.putOp;
import static io.balsa.kv.state.KvFixture.putRequest;
import static io.balsa.kv.state.KvFixture.txnOp;
import static io.balsa.kv.state.KvFixture.txnRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.command.KvCommand;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A transaction whose own operations make a later one invalid is refused before its first write. */
final class RefusedCommandTest {
  private static final RequestOp KEEP_VALUE =
      RequestOp.newBuilder().setRequestPut(putRequest("b", "").setIgnoreValue(true)).build();

  @ParameterizedTest
  @CsvSource({"b,''", "a,c", "a,*"})
  void ignoreValueAfterDeletionLeavesNothingBehind(String key, String end) {
    try (KvFixture kv = new KvFixture()) {
      kv.put("b", "kept");
      RequestOp delete = txnOp(txnRequest(deleteOp(key, end.replace('*', '\0'))));

      KvError error =
          kv.refused(
              KvCommand.newBuilder().setTxn(txnRequest(putOp("0", "1"), delete, KEEP_VALUE)));

      assertThat(error).isEqualTo(KvError.KEY_NOT_FOUND);
      assertThat(kv.history(1)).containsExactly("2 put b=kept");
    }
  }

  @ParameterizedTest
  @CsvSource({"a,''", "a,b", "c,a", "c,*"})
  void ignoreValueAfterDeletionOfOtherKeysSucceeds(String key, String end) {
    try (KvFixture kv = new KvFixture()) {
      kv.put("b", "kept");

      kv.txn(deleteOp(key, end.replace('*', '\0')), KEEP_VALUE);

      assertThat(kv.get("b", 0).getVersion()).isEqualTo(2);
    }
  }
}
