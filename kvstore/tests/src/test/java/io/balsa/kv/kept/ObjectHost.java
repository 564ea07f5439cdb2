package io.balsa.kv.kept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.google.protobuf.ByteString;
import io.balsa.kv.kept.Shelf.Parcels;
import io.balsa.kv.proto.KeyValue;
import io.balsa.raft.archive.Archive;
import io.balsa.raft.archive.ArchiverConfig;
import io.balsa.raft.archive.ObjectStore;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.objects.Codec;
import io.balsa.raft.objects.ReplicatedCallException;
import io.balsa.raft.objects.ReplicatedMap;
import io.balsa.raft.objects.ReplicatedObject;
import io.balsa.raft.server.RaftServer;
import io.balsa.raft.server.RaftService;
import io.balsa.raft.spi.StateMachine;
import java.nio.file.Path;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** An {@link Application} with an object or a map for each codec, and an encrypted archive. Its calls must not change. */
record ObjectHost(Application application) {
  private static final Bytes ARCHIVE_KEY = Bytes.utf8("0123456789abcdef".repeat(2));
  private static final Codec OWN_MAPPER =
      Codec.json(
          JsonMapper.builderWithJackson2Defaults()
              .changeDefaultVisibility(rules ->
                  rules
                      .withCreatorVisibility(Visibility.ANY)
                      .withScalarConstructorVisibility(Visibility.ANY))
              .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
              .build());

  static final SortedMap<String, Function<Path, StateMachine<Bytes>>> GROUPS =
      new TreeMap<>(
          Map.of(
              "shelf", ReplicatedObject.hosting(Shelf.class, Shelf.Content::new, Codec.json(), 2),
              "parcels",
                  ReplicatedObject.hosting(Parcels.class, Shelf.Depot::new, Codec.protobuf(), 0),
              "samples", ReplicatedMap.hosting(Sample.Point.class, Sample.class),
              "orders", ReplicatedMap.hosting(Long.class, Order.class, OWN_MAPPER, 0)));

  record Order(String shipTo, Instant dueAt, Sample.Size boxSize) {}

  /** Gives each group its state machines, possibly with a decorator. */
  interface Machines {
    Function<Path, StateMachine<Bytes>> of(String group);
  }

  RaftServer start(Path dir, Path archive, Machines machines) {
    RaftServer.Builder builder = application.host(dir);
    GROUPS.keySet().forEach(group -> builder.group(group, machines.of(group)));
    Function<String, Archive> archives =
        group ->
            new Archive(ObjectStore.directory(archive.resolve(group)), Optional.of(ARCHIVE_KEY));
    return builder.archive(archives, ArchiverConfig.DEFAULT).start();
  }

  static Shelf shelf(RaftService service) {
    return ReplicatedObject.of(service.group("shelf"), Shelf.class).sync();
  }

  private static Parcels parcels(RaftService service) {
    return ReplicatedObject.of(service.group("parcels"), Parcels.class, Codec.protobuf()).sync();
  }

  private static ReplicatedMap<Sample.Point, Sample> samples(RaftService service) {
    return ReplicatedMap.of(service.group("samples"), Sample.Point.class, Sample.class);
  }

  private static ReplicatedMap<Long, Order> orders(RaftService service) {
    return ReplicatedMap.of(service.group("orders"), Long.class, Order.class, OWN_MAPPER);
  }

  private static KeyValue parcel(int round) {
    return KeyValue.newBuilder()
        .setKey(ByteString.copyFromUtf8("parcel" + round))
        .setVersion(-round)
        .build();
  }

  private static Order order(int round) {
    return new Order("round " + round, Samples.INSTANT, Sample.Size.LARGE);
  }

  /** Makes each kind of call, and checks the results. */
  void runRound(RaftService service, int round) {
    Shelf shelf = shelf(service);
    int position = 0;
    for (Map.Entry<String, Sample> each : Samples.all().entrySet()) {
      assertThat(shelf.add(each.getKey() + round, each.getValue())).isEqualTo(each.getValue());
      Sample.Point key = new Sample.Point(round, position++);
      application.runtime.join(samples(service).put(key, each.getValue()));
    }
    assertThat(shelf.note(round, 0.25, new byte[] {-1, 0}, Sample.Size.MEDIUM)).isPresent();
    assertThatThrownBy(() -> shelf.fail(1)).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> shelf.fail(2)).isInstanceOf(ReplicatedCallException.class);
    assertThat(parcels(service).add(parcel(round))).isEqualTo(parcel(round));
    application.runtime.join(orders(service).put((long) round, order(0)));
    application.runtime.join(orders(service).replace((long) round, order(0), order(round)));
  }

  /** Makes one call, whose result is a declared exception. */
  static void sellOut(RaftService service) {
    assertThatThrownBy(() -> shelf(service).fail(0))
        .isInstanceOfSatisfying(
            Shelf.SoldOut.class, soldOut -> assertThat(soldOut.place).isEqualTo(Samples.POINT));
  }

  /** Asserts the state after two rounds, each with one call of {@link #sellOut}. */
  void assertWhole(RaftService service) {
    Map<String, Sample> named = new LinkedHashMap<>();
    Map<Sample.Point, Sample> placed = new LinkedHashMap<>();
    for (int round : List.of(1, 2)) {
      int position = 0;
      for (Map.Entry<String, Sample> each : Samples.all().entrySet()) {
        named.put(each.getKey() + round, each.getValue());
        placed.put(new Sample.Point(round, position++), each.getValue());
      }
    }
    Shelf.State state = shelf(service).state();
    assertThat(state.samples()).containsExactlyEntriesOf(named);
    assertThat(state.failures()).isEqualTo(6);
    assertThat(state.notes().values())
        .hasSize(2)
        .allMatch(note -> note.startsWith("0.25 2 MEDIUM"));
    assertThat(application.runtime.join(samples(service).all())).isEqualTo(placed);
    assertThat(parcels(service).all()).containsExactly(parcel(1), parcel(2));
    assertThat(application.runtime.join(orders(service).all()))
        .isEqualTo(Map.of(1L, order(1), 2L, order(2)));
  }
}
