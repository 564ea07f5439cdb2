package pinned.tutorial;

import io.balsa.raft.objects.Savable;

/** The state of the service. Balsa calls it from one thread at a time. */
public final class TicketCounter implements Tickets, Savable<Long> {
  private long last;

  @Override
  public long next() {
    return ++last;
  }

  @Override
  public Long save() {
    return last;
  }

  @Override
  public void load(Long saved) {
    last = saved;
  }
}
