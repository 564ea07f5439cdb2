package io.balsa.kv.etcd.bbolt;

import java.nio.ByteBuffer;

/**
 * A key with its value. The value is encoded only when it is written.
 *
 * @param key not empty
 */
public record BboltEntry(byte[] key, Value value) {

  /** A value of known size. */
  public interface Value {
    int bytes();

    /** Writes exactly {@link #bytes} bytes. */
    void writeTo(ByteBuffer out);
  }

  public static BboltEntry of(byte[] key, byte[] value) {
    return new BboltEntry(
        key,
        new Value() {
          @Override
          public int bytes() {
            return value.length;
          }

          @Override
          public void writeTo(ByteBuffer out) {
            out.put(value);
          }
        });
  }
}
