package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Two releases of a shop. The new one is careless: its old command also changes the new fields. */
final class TwoReleasesTest {
  interface OldShop {
    Topic<Order> ORDERS = Topic.of("orders", Order.class);

    enum Kind {
      PLAIN
    }

    record Order(long id, Kind kind) {}

    Order order(String item);
  }

  interface NewShop {
    Topic<Order> ORDERS = Topic.of("orders", Order.class);

    enum Kind {
      @Since(2)
      GIFT,
      PLAIN
    }

    record Order(Kind kind, long id, @Since(2) @Nullable String item) {}

    Order order(String item);

    @Since(2)
    long useCoupon();
  }

  static final class Old implements OldShop, Savable<Old.Saved> {
    record Saved(List<Order> orders) {}

    private final ObjectContext context;
    private List<Order> orders = new ArrayList<>();

    Old(ObjectContext context) {
      this.context = context;
    }

    @Override
    public Order order(String item) {
      Order order = new Order(orders.size() + 1, Kind.PLAIN);
      orders.add(order);
      context.publish(ORDERS, item, order);
      return order;
    }

    @Override
    public Saved save() {
      return new Saved(List.copyOf(orders));
    }

    @Override
    public void load(Saved saved) {
      orders = saved.orders();
    }
  }

  static final class New implements NewShop, Savable<New.State> {
    record State(@Since(2) long coupons, List<Order> orders) {}

    private final ObjectContext context;
    private List<Order> orders = new ArrayList<>();
    private long coupons = 1;

    New(ObjectContext context) {
      this.context = context;
    }

    @Override
    public Order order(String item) {
      Order order =
          new Order(item.equals("rose") ? Kind.GIFT : Kind.PLAIN, orders.size() + 1, item);
      orders.add(order);
      coupons++;
      context.publish(ORDERS, item, order);
      return order;
    }

    @Override
    public long useCoupon() {
      return coupons--;
    }

    @Override
    public State save() {
      return new State(coupons, List.copyOf(orders));
    }

    @Override
    public void load(State saved) {
      orders = saved.orders();
      coupons = saved.coupons();
    }
  }

  private static LocalReplica older() {
    return new LocalReplica(ReplicatedObject.hosting(OldShop.class, Old::new, Codec.json(), 1), 1);
  }

  private static LocalReplica newer() {
    return newer(2, Codec.json());
  }

  private static LocalReplica newer(int version, Codec codec) {
    return new LocalReplica(ReplicatedObject.hosting(NewShop.class, New::new, codec, version), 1);
  }

  private static OldShop.Order order(LocalReplica replica) {
    return replica.client(OldShop.class).order("tea");
  }

  @Test
  void releasesAgreeUntilTheFinalization() throws IOException {
    LocalReplica older = older();
    LocalReplica newer = newer();
    order(older);

    assertThat(newer.client(NewShop.class).order("tea").item()).isNull();
    assertThat(newer.events.get(0).toUtf8()).doesNotContain("tea");
    assertThat(newer.digests).isEqualTo(older.digests);
    assertThat(newer.stateDigest())
        .isEqualTo(older.stateDigest())
        .isNotEqualTo(older().stateDigest());
    assertThat(order(older().restoredFrom(newer)).id()).isEqualTo(2);
  }

  /** One replica runs the new release from the start. The other switches between the old and the new release at random. */
  @Test
  void newFieldsBeginAtTheFinalizationWhateverAReplicaHasRunBefore() throws IOException {
    SplittableRandom random = new SplittableRandom(1);
    for (int run = 0; run < 10; run++) {
      LocalReplica steady = newer();
      LocalReplica restless = older();
      for (int i = 0; i < 4; i++) {
        restless = (i < 3 && random.nextBoolean() ? older() : newer()).restoredFrom(restless);
        assertThat(order(restless)).isEqualTo(order(steady));
      }
      for (LocalReplica replica : List.of(steady, restless)) {
        replica.finalizeVersion(2);
        assertThat(replica.client(NewShop.class).useCoupon()).isEqualTo(1);
        assertThat(replica.client(NewShop.class).order("tea").item()).isEqualTo("tea");
      }
      assertThat(restless.machine.describeState())
          .isEqualTo(steady.machine.describeState())
          .containsOnlyOnce("tea");
    }
  }

  @Test
  void importKeepsTheNewFieldsThatCommandsHaveFilled() {
    LocalReplica source =
        new LocalReplica(ReplicatedObject.hosting(NewShop.class, New::new, Codec.json(), 2), 0);
    order(source);

    LocalReplica imported = new LocalReplica(directory -> source.machine, 2);

    assertThat(imported.client(NewShop.class).useCoupon()).isEqualTo(2);
  }

  @Test
  void finalizedFieldKeepsAZeroAndOutlastsTheNextUpgrade() throws IOException {
    LocalReplica replica = newer();
    replica.finalizeVersion(2);
    replica.client(NewShop.class).useCoupon();

    LocalReplica next = newer(3, Codec.json()).restoredFrom(replica);
    next.finalizeVersion(3);

    assertThat(next.client(NewShop.class).useCoupon()).isZero();
  }

  @Test
  void newConstantIsNeitherPublishedNorStoredBeforeTheFinalization() throws IOException {
    LocalReplica replica = newer();
    assertThatThrownBy(() -> replica.client(NewShop.class).order("rose"))
        .hasMessageContaining("GIFT, which has @Since(2), but the group has version 1");
    assertThatThrownBy(replica::snapshot)
        .isInstanceOf(InvalidConfigException.class)
        .hasStackTraceContaining("GIFT");

    replica.finalizeVersion(2);
    assertThat(newer().restoredFrom(replica).machine.describeState()).contains("GIFT");
  }

  @Test
  void fieldIsNotDroppedIfTheVersionWasNotRaised() {
    assertThatThrownBy(newer(1, Codec.json())::snapshot)
        .hasStackTraceContaining("State.coupons")
        .hasStackTraceContaining("raise it");
  }

  @Test
  void ownCodecStoresNewFieldsOnlyAfterTheFinalization() throws IOException {
    Codec own =
        new Codec() {
          @Override
          public Bytes encode(Object value, Type type) throws IOException {
            return Codec.json().encode(value, type);
          }

          @Override
          public Object decode(Bytes bytes, Type type) throws IOException {
            return Codec.json().decode(bytes, type);
          }
        };
    LocalReplica replica = newer(2, own);
    assertThatThrownBy(replica::snapshot).hasStackTraceContaining("the group has version 1");

    replica.finalizeVersion(2);
    order(replica);
    assertThat(newer(2, own).restoredFrom(replica).stateDigest()).isEqualTo(replica.stateDigest());
  }

  record Plan(String name, @Since(2) int limit) {}

  /**
   * A state whose constructor computes the new field {@code count}, and refuses the new field {@code isShort} with more than two
   * plans.
   */
  record Plans(List<Plan> all, @Since(2) int count, @Since(2) boolean isShort) {
    Plans {
      count = count == 0 ? all.size() : count;
      if (isShort && all.size() > 2) {
        throw new IllegalArgumentException("expected by the test");
      }
    }
  }

  static final class Planner implements Runnable, Savable<Plans> {
    private Plans plans = new Plans(List.of(new Plan("free", 7)), 0, true);

    @Override
    public void run() {
      plans = new Plans(Collections.nCopies(plans.count() + 1, new Plan("paid", 0)), 0, false);
    }

    @Override
    public Plans save() {
      return plans;
    }

    @Override
    public void load(Plans saved) {
      if (saved.all().size() < plans.all().size()) {
        throw new IllegalStateException("plans are never removed");
      }
      plans = saved;
    }
  }

  @ParameterizedTest
  @CsvSource({"0, limit=7", "1, 'count=2, isShort=true'", "2, 'count=3, isShort=false'"})
  void finalizationRespectsConstructorsAndAnUnusedState(int commands, String expected)
      throws IOException {
    var planners = ReplicatedObject.hosting(Runnable.class, Planner::new, Codec.json(), 2);
    LocalReplica steady = new LocalReplica(planners, 0);
    for (int i = 0; i < commands; i++) {
      steady.client(Runnable.class).run();
    }
    for (LocalReplica replica :
        List.of(steady, new LocalReplica(planners, 0).restoredFrom(steady))) {
      replica.finalizeVersion(2);
      assertThat(replica.machine.describeState()).contains(expected);
    }
  }

  interface OldEditor extends OldShop {
    record Edit(List<Order> orders) {}

    void replace(Edit edit);
  }

  @Test
  void oldClientSkipsANewFieldUnlessItCouldWriteTheValueBack() {
    LocalReplica replica = newer();
    replica.finalizeVersion(2);

    assertThat(order(replica)).isEqualTo(new OldShop.Order(1, OldShop.Kind.PLAIN));
    assertThatThrownBy(() -> replica.client(OldEditor.class).order("tea"))
        .hasMessageContainingAll("must be upgraded", "item");
    assertThatThrownBy(() -> replica.client(OldShop.class).order("rose"))
        .hasMessageContainingAll("must be upgraded", "GIFT");
  }
}
