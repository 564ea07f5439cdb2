package io.balsa.raft.session;

import java.util.PriorityQueue;

/** A timer with a manual clock. Used by one thread. */
final class ManualTimer implements RaftSession.Timer {
  private record Alarm(long at, long order, Runnable task) implements Comparable<Alarm> {
    @Override
    public int compareTo(Alarm other) {
      return at == other.at ? Long.compare(order, other.order) : Long.compare(at, other.at);
    }
  }

  private final PriorityQueue<Alarm> alarms = new PriorityQueue<>();
  private long now;
  private long order;

  @Override
  public long nanoTime() {
    return now;
  }

  @Override
  public void after(long nanos, Runnable task) {
    alarms.add(new Alarm(now + nanos, order++, task));
  }

  void pass(long nanos) {
    long until = now + nanos;
    while (!alarms.isEmpty() && alarms.peek().at() <= until) {
      Alarm alarm = alarms.remove();
      now = alarm.at();
      alarm.task().run();
    }
    now = until;
  }
}
