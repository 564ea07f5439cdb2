package io.balsa.raft.objects;

/** The state of a replicated counter. Only the apply thread uses it. */
final class CounterState implements CounterOperations, Savable<Long> {
  private long value;

  @Override
  public long add(long delta) {
    value += delta;
    return value;
  }

  @Override
  public boolean compareAndSet(long expected, long newValue) {
    if (value != expected) {
      return false;
    }
    value = newValue;
    return true;
  }

  @Override
  public long get() {
    return value;
  }

  @Override
  public Long save() {
    return value;
  }

  @Override
  public void load(Long saved) {
    value = saved;
  }
}
