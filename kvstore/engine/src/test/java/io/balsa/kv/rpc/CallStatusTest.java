package io.balsa.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.kv.api.KvError;
import io.balsa.kv.api.KvError.Code;
import io.balsa.raft.model.DataCorruptionException;
import io.balsa.raft.model.NodeStoppedException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

final class CallStatusTest {

  @Test
  void readOfDamagedDataIsUnavailableAndRevealsNoPath() {
    CallStatus status = CallStatus.of(new DataCorruptionException("can't read /data/state"));
    assertThat(status.code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(status.text()).contains("damaged").doesNotContain("/data");

    Throwable wrapped = new IllegalStateException(new DataCorruptionException("damaged"));
    assertThat(CallStatus.of(wrapped).code()).isEqualTo(Code.UNAVAILABLE);
  }

  /** Clients and proxies repeat a call after the code of a limit, which is 429 over HTTP. */
  @Test
  void appliedWriteWithoutResponseDoesNotLookRefused() {
    assertThat(CallStatus.of(CommandResults.responseDropped()).code()).isEqualTo(Code.UNKNOWN);
  }

  @Test
  void codesAndTextsMatchEtcd() {
    expect(KvError.EMPTY_KEY, Code.INVALID_ARGUMENT, "etcdserver: key is not provided");
    expect(
        KvError.COMPACTED,
        Code.OUT_OF_RANGE,
        "etcdserver: mvcc: required revision has been compacted");
    expect(
        KvError.FUTURE_REVISION,
        Code.OUT_OF_RANGE,
        "etcdserver: mvcc: required revision is a future revision");
    expect(KvError.LEASE_NOT_FOUND, Code.NOT_FOUND, "etcdserver: requested lease not found");
    expect(KvError.TIMEOUT, Code.UNAVAILABLE, "etcdserver: request timed out");
    expect(KvError.NO_LEADER, Code.UNAVAILABLE, "etcdserver: no leader");
    expect(KvError.TOO_MANY_REQUESTS, Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests");
    expect(KvError.SERVER_STOPPED, Code.UNAVAILABLE, "etcdserver: server stopped");
    expect(KvError.CORRUPT_CLUSTER, Code.DATA_LOSS, "etcdserver: corrupt cluster");
    expect(KvError.REQUEST_CANCELED, Code.CANCELLED, "etcdserver: request canceled");
  }

  @Test
  void everyErrorHasAUniqueTextAndAValidCode() {
    assertThat(KvError.values()).extracting(KvError::text).doesNotHaveDuplicates();
    assertThat(KvError.values())
        .allSatisfy(
            error -> assertThat(CallStatus.of(error).code().name()).isEqualTo(error.code().name()));
    // As in etcd, some error texts lack a prefix such as "etcdserver: ".
    assertThat(KvError.values())
        .filteredOn(error -> error.code() != KvError.Code.UNKNOWN && error != KvError.NOT_PROPOSED)
        .allSatisfy(error -> assertThat(error.text()).matches("(etcdserver|auth|balsa): .+"));
  }

  @Test
  void completionExceptionIsUnwrapped() {
    CallStatus status =
        CallStatus.of(
            new CompletionException(new CompletionException(KvError.COMPACTED.exception())));
    assertThat(status.code()).isEqualTo(Code.OUT_OF_RANGE);
    assertThat(CallStatus.of(new NodeStoppedException("gone")).text())
        .isEqualTo("etcdserver: server stopped");
  }

  private static void expect(KvError error, Code code, String text) {
    CallStatus status = CallStatus.of(error.exception());
    assertThat(status.code()).isEqualTo(code);
    assertThat(status.text()).isEqualTo(text);
  }
}
