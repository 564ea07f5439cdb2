package io.balsa.kv.state.store;

/** Iterates over rows. A new cursor is positioned before the first row. Not thread-safe. */
public interface StoreCursor extends AutoCloseable {

  /** Moves to the next row. Returns false if there is none. */
  boolean next();

  byte[] key();

  /** Reads the current row's value. Moving the cursor reads no values. */
  byte[] value();

  /** Up to {@code bytesMax} bytes from the start of the current row's value. The rest isn't copied out of the store. */
  byte[] valuePrefix(int bytesMax);

  @Override
  void close();
}
