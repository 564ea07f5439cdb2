package io.balsa.kv.model;

/**
 * The memory that the result of a read may use, and the time that the read may take. A read must reserve memory before
 * allocating it. Not thread-safe.
 */
@FunctionalInterface
public interface ResultMemory {
  ResultMemory UNLIMITED = bytes -> {};

  /** Responses up to this size aren't counted, because they need no more memory than the call itself. */
  long UNCOUNTED_BYTES = 4096;

  /**
   * Reserves memory. Throws an exception, which ends the read, if the memory isn't available.
   *
   * @param bytes negative for {@link #release}
   */
  void reserve(long bytes);

  /**
   * Reports that the read has visited a row, even if the row isn't part of the result. Throws an exception, which ends
   * the read, if the read must not take any longer.
   */
  default void onRow() {}

  /** Reports that the read has read a value from the store. Throws an exception like {@link #onRow}. */
  default void onValue(int bytes) {}

  /** Returns reserved memory that the read no longer uses. */
  default void release(long bytes) {
    reserve(-bytes);
  }

  /** Returns a memory limit for one read, which fails with a {@link ResponseTooLargeException} if it needs more. */
  static ResultMemory of(long bytesMax) {
    return new ResultMemory() {
      private long reserved;

      @Override
      public void reserve(long bytes) {
        if (reserved + bytes > bytesMax) {
          throw new ResponseTooLargeException(bytesMax);
        }
        reserved += bytes;
      }
    };
  }
}
