package io.balsa.kv.state.store;

import java.util.List;

/** Concatenates cursors. Not thread-safe. */
final class CursorChain implements StoreCursor {
  private final List<StoreCursor> cursors;
  private int current;

  /** @param cursors the cursors in iteration order. They are closed when this cursor is closed */
  CursorChain(List<StoreCursor> cursors) {
    this.cursors = List.copyOf(cursors);
  }

  @Override
  public boolean next() {
    boolean found = !cursors.isEmpty() && cursors.get(current).next();
    while (!found && current < cursors.size() - 1) {
      current++;
      found = cursors.get(current).next();
    }
    return found;
  }

  @Override
  public byte[] key() {
    return cursors.get(current).key();
  }

  @Override
  public byte[] value() {
    return cursors.get(current).value();
  }

  @Override
  public byte[] valuePrefix(int bytesMax) {
    return cursors.get(current).valuePrefix(bytesMax);
  }

  @Override
  public void close() {
    cursors.forEach(StoreCursor::close);
  }
}
