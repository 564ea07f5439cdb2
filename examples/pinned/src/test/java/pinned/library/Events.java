package pinned.library;

import io.balsa.raft.objects.ObjectContext;
import io.balsa.raft.objects.Query;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.objects.Savable;
import io.balsa.raft.objects.Topic;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.server.Subscription;
import java.util.SortedMap;
import java.util.TreeMap;

/** The code of docs/library/events.md. */
abstract class Events {
  interface Prices {
    Topic<Long> CHANGES = Topic.of("changes", Long.class);

    void set(String item, long cents);

    @Query
    SortedMap<String, Long> list(String prefix);
  }

  static class PriceList implements Prices, Savable<SortedMap<String, Long>> {
    private final ObjectContext context;
    private SortedMap<String, Long> prices = new TreeMap<>();

    PriceList(ObjectContext context) {
      this.context = context;
    }

    @Override
    public void set(String item, long cents) {
      prices.put(item, cents);
      context.publish(CHANGES, item, cents);
    }

    @Override
    public SortedMap<String, Long> list(String prefix) {
      return new TreeMap<>(prices.subMap(prefix, prefix + Character.MAX_VALUE));
    }

    @Override
    public SortedMap<String, Long> save() {
      return new TreeMap<>(prices);
    }

    @Override
    public void load(SortedMap<String, Long> saved) {
      prices = new TreeMap<>(saved);
    }
  }

  abstract void showAll(SortedMap<String, Long> prices);

  abstract void show(String item, long cents);

  Subscription follow(RaftService service) {
    ReplicatedObject<Prices> prices = ReplicatedObject.of(service.group("prices"), Prices.class);
    Subscription teas =
        prices
            .events(Prices.CHANGES)
            .prefix("tea/")
            .follow(
                list -> list.list("tea/"),
                state -> showAll(state),
                event -> show(event.key(), event.value()));
    return teas;
  }
}
