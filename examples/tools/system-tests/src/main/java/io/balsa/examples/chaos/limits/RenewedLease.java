package io.balsa.examples.chaos.limits;

import io.balsa.examples.chaos.client.Failures;
import io.balsa.examples.chaos.client.KeepAlive;
import io.balsa.examples.chaos.client.MemberCalls;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.testkit.process.Await;
import io.grpc.StatusRuntimeException;
import java.time.Duration;

/** A lease of ten seconds with one key, which a client renews through the healthy members in turn. It must never end. */
final class RenewedLease {
  static final Duration TTL = Duration.ofSeconds(10);

  private static final KeySpan KEY = KeySpan.of("/leased");

  private final Testbed testbed;
  private final long id;
  private MemberCalls member;
  private String lastError = "none";
  private volatile long renewedNanos = System.nanoTime();
  private volatile long longestGapNanos;

  RenewedLease(Testbed testbed) {
    this.testbed = testbed;
    this.member = testbed.members().get(0);
    this.id = testbed.grantLease(TTL.toSeconds());
    testbed.repeat("lease", this::renew);
    PutRequest put = PutRequest.newBuilder().setKey(KEY.key()).setLease(id).build();
    testbed.retry("attach a key to the lease", each -> each.kv().put(put));
  }

  private void renew() {
    member = testbed.after(member);
    try {
      long ttl = KeepAlive.once(member, id);
      long gap = System.nanoTime() - renewedNanos;
      Testbed.require(
          ttl > 0,
          "%s reports that the renewed lease has ended, %.1f s after its last renewal; last error: %s",
          member.member(),
          gap / 1e9,
          lastError);
      longestGapNanos = Math.max(longestGapNanos, gap);
      renewedNanos += gap;
    } catch (StatusRuntimeException e) {
      lastError = Failures.text(e);
      testbed.prepareRetry(member, e);
    }
  }

  /**
   * Waits for the next renewal, and checks that the lease's key still exists. Returns the longest time between two renewals so
   * far, in seconds.
   */
  double verify() {
    long before = renewedNanos;
    Await.until("the lease is renewed", testbed.patience(), () -> renewedNanos != before);
    Testbed.require(testbed.count(KEY) == 1, "the key of the renewed lease is gone");
    return longestGapNanos / 1e9;
  }
}
