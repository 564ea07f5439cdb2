package io.balsa.examples.chaos.limits;

import com.google.protobuf.ByteString;
import io.balsa.kv.api.KeySpan;
import io.balsa.kv.proto.Compare;
import io.balsa.kv.proto.PutRequest;
import io.balsa.kv.proto.RequestOp;
import io.balsa.kv.proto.TxnRequest;
import java.util.SplittableRandom;

/**
 * Keys in ascending order whose names and values follow from their numbers, so that a check needn't store them. Immutable.
 *
 * @param prefix ends with a slash
 * @param paddingBytes the length of a key after its prefix and number
 */
record NumberedKeys(String prefix, int count, int paddingBytes, int valueBytes) {
  private static final int TXN_BYTES = 256 << 10;

  /** Added to each key's number, so that all numbers have the same number of digits. */
  private static final long FIRST_NUMBER = 1_000_000_000;

  /** Returns bytes that can't be compressed. */
  static ByteString noise(long seed, int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(seed).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  KeySpan span() {
    return KeySpan.ofPrefix(prefix);
  }

  ByteString key(int number) {
    return ByteString.copyFromUtf8(prefix + (FIRST_NUMBER + number) + "k".repeat(paddingBytes));
  }

  ByteString value(int number) {
    return noise(number, valueBytes);
  }

  /**
   * Writes all keys, and returns a revision after which none of these writes takes effect.
   *
   * @param lease 0 for none
   */
  long write(Testbed testbed, int putsPerTxn, long lease) {
    // Each transaction requires that this key doesn't exist. Writing it at the end fences off a
    // transaction that timed out, but is still in flight.
    String marker = prefix.substring(0, prefix.length() - 1) + "-written";
    Compare isOpen =
        Compare.newBuilder().setKey(ByteString.copyFromUtf8(marker)).setVersion(0).build();
    int step = Math.max(1, Math.min(putsPerTxn, TXN_BYTES / (key(0).size() + valueBytes)));
    for (int first = 0; first < count; first += step) {
      TxnRequest.Builder txn = TxnRequest.newBuilder().addCompare(isOpen);
      for (int i = first; i < Math.min(count, first + step); i++) {
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder().setKey(key(i)).setValue(value(i)).setLease(lease)));
      }
      testbed.retry("write key " + first, member -> member.kv().txn(txn.build()));
    }
    return testbed.retry("write", member -> Testbed.touch(member, marker));
  }
}
