package io.balsa.kv.state.store;

/** Thrown by {@link StoreSnapshot#inMemory} if a row must be read from the disk. */
public final class DiskReadException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public DiskReadException() {
    super("the row isn't in memory", null, false, false);
  }
}
