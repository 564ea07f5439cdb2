package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.google.protobuf.ByteString;
import com.google.protobuf.Field;
import com.google.protobuf.FieldMask;
import com.google.protobuf.Option;
import com.google.protobuf.UnknownFieldSet;
import io.balsa.raft.memory.MemoryNetwork;
import io.balsa.raft.model.Bytes;
import io.balsa.raft.model.InvalidConfigException;
import io.balsa.raft.objects.wire.ObjectsWire.MethodCall;
import io.balsa.raft.server.RaftClient;
import io.balsa.raft.spi.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

/** Tests that a codec either encodes a value without loss, or refuses it. */
@SuppressWarnings("ArrayRecordComponent") // Applications have such records.
final class CodecTest {
  enum Color {
    RED,
    GREEN,
    @Since(4)
    BLUE
  }

  sealed interface Shape {}

  record Circle(double radius) implements Shape {}

  @Since(3)
  record Dot() implements Shape {}

  record Key(String name, int number) {
    public boolean isEmpty() {
      return name.isEmpty();
    }
  }

  record Scalars(
      Instant at,
      Duration length,
      ZonedDateTime local,
      UUID id,
      Bytes bytes,
      BigDecimal price,
      @Nullable String absent,
      String empty,
      Integer zero,
      char letter,
      double negativeZero,
      float tenth,
      List<Double> special) {}

  record Containers(
      Optional<Shape> shape,
      Optional<String> none,
      List<Shape> shapes,
      Set<Color> colors,
      Map<Key, List<Long>> byRecord,
      Map<Bytes, Set<String>> byBytes,
      Map<Long, Optional<String>> byNumber) {}

  private static ValueType type(Codec codec, Class<?> type) {
    return new ValueType.Factory(codec, Map.of()).of(type, "the value");
  }

  private static ValueType json(Class<?> type) {
    return type(Codec.json(), type);
  }

  private static void assertCopied(Codec codec, Object value) {
    assertThat(type(codec, value.getClass()).copy(value)).isEqualTo(value);
    assertThat(streamed(codec, value)).isEqualTo(value);
  }

  private static Object streamed(Codec codec, Object state) {
    ValueType type = type(codec, state.getClass());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    type.write(state, 4, out);
    return type.read(new ByteArrayInputStream(out.toByteArray()));
  }

  @Test
  void standardTypesNeedNoConfiguration() {
    assertCopied(
        Codec.json(),
        new Scalars(
            Instant.ofEpochSecond(-1, 123_456_789),
            Duration.ofNanos(-1),
            ZonedDateTime.parse("2020-10-25T02:30+01:00[Europe/Berlin]"),
            new UUID(1, -2),
            Bytes.ofLong(-1),
            new BigDecimal("1.500"),
            null,
            "",
            0,
            'ä',
            -0.0,
            0.1f,
            List.of(Double.NaN, Double.NEGATIVE_INFINITY, Double.MIN_VALUE)));
    assertCopied(
        Codec.json(),
        new Containers(
            Optional.of(new Dot()),
            Optional.empty(),
            List.of(new Circle(1), new Dot()),
            Set.of(Color.GREEN),
            Map.of(new Key("a", 1), List.of(Long.MAX_VALUE), new Key("", 0), List.of()),
            Map.of(Bytes.utf8("k"), Set.of("x", "y", "z")),
            Map.of(7L, Optional.empty())));
    assertThat(json(Shape.class).copy(new Circle(2))).isEqualTo(new Circle(2));
    assertThat(json(byte[].class).copy(new byte[] {1, 2})).containsExactly(1, 2);
  }

  static class Account {
    private long balance;

    public String getKind() {
      return "account";
    }
  }

  static final class Savings extends Account {}

  private static Account account(long balance) {
    Account account = new Account();
    account.balance = balance;
    return account;
  }

  @Test
  void privateFieldsAreStoredOrRefused() {
    assertThat(json(Account.class).copy(account(5)).balance).isEqualTo(5);
    ObjectMapper getters =
        JsonMapper.builder()
            .withConfigOverride(
                Account.class,
                account ->
                    account.setIgnorals(JsonIgnoreProperties.Value.forIgnoredProperties("kind")))
            .build();
    assertThatThrownBy(() -> type(Codec.json(getters), Account.class).encode(account(5)))
        .hasMessageContaining("can't be stored whole, because the codec changes Account.balance");
  }

  record Sorted(SortedSet<String> names) {}

  @Test
  void subclassesAndComparatorsAreRefused() {
    assertThatThrownBy(() -> json(Account.class).encode(new Savings()))
        .hasMessageContainingAll("can't be stored whole", "Savings");
    SortedSet<String> reversed = new TreeSet<>(Comparator.reverseOrder());
    reversed.add("a");
    assertThatThrownBy(() -> json(Sorted.class).encode(new Sorted(reversed)))
        .hasMessageContaining("Sorted.names");
  }

  @SuppressWarnings("serial")
  static final class Page extends ArrayList<String> {
    int number;
  }

  @SuppressWarnings("serial")
  static final class Cache extends LinkedHashMap<String, Integer> {
    @Override
    protected boolean removeEldestEntry(Map.Entry<String, Integer> eldest) {
      return size() > 10;
    }
  }

  sealed interface Holder {}

  record Paged(Page page, Cache cache) implements Holder {}

  record Mapped(Map<String, Integer> map) implements Holder {}

  record Queued(Queue<String> queue) implements Holder {}

  record Heap(PriorityQueue<String> queue) implements Holder {}

  record Colors(Set<Color> set) implements Holder {}

  record Bag(Collection<String> all) implements Holder {}

  record Nested(Map<String, List<Holder>> all) implements Holder {}

  record Holding(Holder save) implements Runnable, Savable<Holder> {
    @Override
    public void run() {}

    @Override
    public void load(Holder saved) {}
  }

  private static void snapshot(Holder state) throws IOException {
    ReplicatedObject.hosting(Runnable.class, () -> new Holding(state))
        .apply(Path.of(""))
        .capture()
        .writeTo(new DataOutputStream(OutputStream.nullOutputStream()));
  }

  @SuppressWarnings("IdentityHashMapUsage") // The mistake under test.
  static Stream<Holder> collectionThatWouldBehaveDifferentlyIsRefused() {
    Page second = new Page();
    second.number = 2;
    return Stream.of(
        new Paged(second, new Cache()),
        new Bag(second),
        new Mapped(new Cache()),
        new Mapped(new TreeMap<>(String.CASE_INSENSITIVE_ORDER)),
        new Mapped(Collections.synchronizedMap(new TreeMap<>(String.CASE_INSENSITIVE_ORDER))),
        new Mapped(new IdentityHashMap<>()),
        new Queued(new PriorityQueue<>()),
        new Queued(new LinkedBlockingDeque<>(3)),
        new Heap(new PriorityQueue<>(Comparator.reverseOrder())));
  }

  @ParameterizedTest
  @MethodSource
  void collectionThatWouldBehaveDifferentlyIsRefused(Holder value) {
    assertThatThrownBy(() -> json(Holder.class).encode(value))
        .hasMessageContaining("can't be stored whole");
    assertThatThrownBy(() -> snapshot(value)).hasMessageContaining("can't be stored whole");
    assertThatThrownBy(() -> snapshot(new Nested(Map.of("a", List.of(value)))))
        .hasMessageContaining("can't be stored whole");
  }

  static Stream<Holder> onlyAStateMustTreatLaterElementsAlike() {
    return Stream.of(
        new Mapped(new TreeMap<>()),
        new Colors(EnumSet.of(Color.RED)),
        new Bag(new LinkedHashSet<>()));
  }

  @ParameterizedTest
  @MethodSource
  void onlyAStateMustTreatLaterElementsAlike(Holder value) {
    assertThat(json(Holder.class).copy(value)).hasSameClassAs(value);
    assertThatThrownBy(() -> snapshot(value)).hasMessageContaining("can't be stored whole");
  }

  @Test
  void collectionThatBehavesAlikeIsStored() throws IOException {
    snapshot(new Paged(new Page(), new Cache()));
    snapshot(new Queued(new ArrayDeque<>(List.of("b", "a"))));
    snapshot(new Heap(new PriorityQueue<>(List.of("c", "b", "a"))));
    snapshot(new Bag(FieldMask.newBuilder().addPaths("a").build().getPathsList()));
  }

  static final class ViaTree extends ValueDeserializer<List<String>> {
    @Override
    public List<String> deserialize(JsonParser in, DeserializationContext context) {
      return List.of(context.readTree(in).get(0).asString());
    }
  }

  record Custom(@JsonDeserialize(using = ViaTree.class) List<String> names, List<Long> others) {}

  record Days(@JsonFormat(pattern = "yyyy-MM-dd", timezone = "UTC") List<Date> days) {}

  record Validated(int size, Map<String, Integer> map) {
    Validated {
      assertThat(map).hasSize(size);
      map = new TreeMap<>(map);
    }
  }

  @Test
  void streamedStateIsCheckedWithItsAnnotationsAndConstructors() {
    assertCopied(Codec.json(), new Validated(2, Map.of("b", 1, "a", 2)));
    assertCopied(Codec.json(), new Custom(List.of("a"), List.of(1L)));
    assertCopied(Codec.json(), new Days(List.of(Date.from(Instant.EPOCH))));
    for (Object lossy :
        List.of(
            new Custom(List.of("a", "b"), List.of()),
            new Days(List.of(Date.from(Instant.ofEpochSecond(1)))))) {
      assertThatThrownBy(() -> streamed(Codec.json(), lossy))
          .hasMessageContaining("can't be stored whole");
    }
  }

  /** Jackson writes a lone surrogate in a name as an escape, which its own parsers may refuse. */
  @Test
  void everyStringCanBeAKey() {
    assertCopied(Codec.json(), new Mapped(Map.of("\ud800", 1, "a\udc00", 2, "ä😀", 3)));
  }

  /** The keys fill many buffers of the reader, so some escapes are split between two of them. */
  @Test
  void escapedSurrogatesAreToldFromTextThatLooksLikeThem() {
    Map<String, Integer> map = new LinkedHashMap<>();
    for (int i = 0; i < 2000; i++) {
      String backslashes = "\\".repeat(i % 4);
      map.put(i + backslashes + "uD800" + backslashes + "\udc00\u0001\ud83d" + backslashes, i);
    }
    assertCopied(Codec.json(), new Mapped(map));
  }

  /** Jackson's table of names reports an error if many have the same hash. */
  @Test
  void keysMayHaveTheSameHash() {
    Map<String, Integer> map = new LinkedHashMap<>();
    for (int i = 512; i < 1024; i++) {
      map.put(Integer.toBinaryString(i).replace("0", "Ab").replace("1", "BA"), i);
    }
    assertCopied(Codec.json(), new Mapped(map));
  }

  @Test
  void sumOfShortNumbersCanBeLong() {
    assertCopied(Codec.json(), new BigDecimal("1E+2000").add(BigDecimal.ONE));
  }

  record Open(List<Runnable> tasks) {}

  record Keyed(Map<Account, String> owners) {}

  static final class Frozen {
    final int number;

    Frozen(int first, int second) {
      number = first + second;
    }
  }

  @SuppressWarnings("serial")
  static final class Failure extends Exception {}

  @Test
  void unreadableTypesAreRefusedBeforeTheirFirstValue() {
    for (Class<?> type :
        List.of(Object.class, Open.class, Keyed.class, Frozen.class, Failure.class)) {
      assertThatThrownBy(() -> json(type)).isInstanceOf(InvalidConfigException.class);
    }
    ObjectMapper typing =
        JsonMapper.builder()
            .activateDefaultTyping(BasicPolymorphicTypeValidator.builder().build())
            .build();
    assertThatThrownBy(() -> Codec.json(typing)).hasMessageContaining("default typing");
  }

  record Tables(Set<String> set, Map<String, Integer> map) {}

  @Test
  void orderIsKeptOrIsTheSameInAllProcesses() {
    Tables linked = new Tables(new LinkedHashSet<>(), new LinkedHashMap<>());
    Tables small = new Tables(new HashSet<>(1), new HashMap<>(1));
    Tables large = new Tables(new HashSet<>(4096), new HashMap<>(4096));
    for (Tables tables : List.of(linked, small, large)) {
      for (String name : List.of("pear", "apple", "quince", "fig")) {
        tables.set().add(name);
        tables.map().put(name, 1);
      }
    }
    ValueType type = json(Tables.class);
    assertThat(type.copy(linked).set()).containsExactly("pear", "apple", "quince", "fig");
    assertThat(type.copy(linked).map()).containsExactlyEntriesOf(linked.map());
    assertThat(type.encode(small)).isEqualTo(type.encode(large));
    assertThat(type.copy(small).set()).containsExactly("apple", "fig", "pear", "quince");
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Old(long orderId) {}

  record New(
      long orderId,
      @Since(2) @Nullable String coupon,
      @Since(2) int rank,
      @Since(2) List<Shape> shapes,
      @Since(2) Optional<Color> color) {}

  private static final New WITHOUT_ADDITIONS = new New(1, null, 0, List.of(), Optional.empty());

  @Test
  void olderTypeReadsAValueUnlessItWouldDropAField() {
    ObjectMapper lenient =
        JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .build();
    for (Codec codec : List.of(Codec.json(), Codec.json(lenient), Codec.protobuf())) {
      ValueType older = type(codec, Old.class);
      ValueType newer = type(codec, New.class);
      assertThat(older.decode(newer.encode(WITHOUT_ADDITIONS))).isEqualTo(new Old(1));
      assertThat(newer.decode(older.encode(new Old(1)))).isEqualTo(WITHOUT_ADDITIONS);
      Bytes withCoupon = newer.encode(new New(1, "", 0, List.of(), Optional.empty()));
      assertThatThrownBy(() -> older.decode(withCoupon)).hasMessageContaining("coupon");
    }
    assertThat(type(Codec.json(lenient), Old.class).encode(new Old(1)).toUtf8())
        .contains("order_id");
    assertThat(lenient.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)).isFalse();
  }

  record Parcel(@JsonIgnoreProperties(ignoreUnknown = true) Key key) {}

  @Test
  void propertyCannotIgnoreUnknownFields() {
    Bytes newer = Bytes.utf8("{\"key\":{\"name\":\"a\",\"weight\":1}}");
    assertThatThrownBy(() -> json(Parcel.class).decode(newer)).hasMessageContaining("weight");
  }

  record Chain(@Nullable Chain next, @Since(2) int weight) {}

  /** Returns the version that a member requires for the value, whichever encoder has written it. */
  private static int requiredVersion(String json) {
    StateMachine<Bytes> member =
        ReplicatedMap.hosting(Long.class, Chain.class, Codec.json(), 2).apply(Path.of(""));
    MethodCall.Builder call =
        MethodCall.newBuilder()
            .setMethod("put/2")
            .addArguments(ByteString.copyFromUtf8("1"))
            .addArguments(ByteString.copyFromUtf8(json));
    Bytes command = Envelopes.encode(call);
    member.validate(command);
    return member.requiredVersion(command);
  }

  @Test
  void commandThatWouldStopAReplicaLaterIsKeptOutOfTheLog() {
    assertThat(requiredVersion("{\"next\":{}}")).isZero();
    assertThat(requiredVersion("{\"weight\":0}")).isEqualTo(2);
    assertThatThrownBy(() -> requiredVersion("{\"next\":".repeat(200) + "{}" + "}".repeat(200)))
        .hasMessageContaining("more than 100 levels");
  }

  @Test
  void valueRequiresTheVersionOfWhatItUses() {
    assertThat(versionOf(WITHOUT_ADDITIONS)).isZero();
    assertThat(versionOf(new New(1, null, 1, List.of(), Optional.empty()))).isEqualTo(2);
    assertThat(versionOf(new New(1, null, 0, List.of(new Dot()), Optional.empty()))).isEqualTo(3);
    assertThat(versionOf(new New(1, null, 0, List.of(), Optional.of(Color.BLUE)))).isEqualTo(4);
  }

  private static int versionOf(Object value) {
    return json(value.getClass()).encodeArgument(value).version();
  }

  record Ranked(long orderId, @Since(2) int rank) {
    Ranked {
      rank = rank == 0 ? 5 : rank;
    }
  }

  static final class Colored {
    long orderId = 1;

    @Since(4)
    @Nullable Color color = Color.BLUE;
  }

  @Test
  void newFieldIsUnusedWhileItHasTheValueOfOldData() {
    for (Object unused : List.of(new Ranked(1, 5), new Colored())) {
      assertThat(versionOf(unused)).isZero();
      assertThat(json(Old.class).decode(json(unused.getClass()).encode(unused)))
          .isEqualTo(new Old(1));
    }
    Colored colorless = new Colored();
    colorless.color = null;
    assertThat(versionOf(colorless)).isEqualTo(4);
    assertThat(json(Colored.class).copy(colorless).color).isNull();
    assertThat(versionOf(new Ranked(1, 6))).isEqualTo(2);
  }

  @Test
  void replyMayHaveUnknownProtobufFieldsUnlessItCanBeWrittenBack() {
    ValueType older = type(Codec.protobuf(), Option.class);
    Bytes newer = Bytes.wrap(Field.newBuilder().setJsonName("id").build().toByteArray());

    assertThat(older.decodeReply(newer, new TypeGraph(List.of(FieldMask.class), 0)))
        .isInstanceOf(Option.class);
    assertThatThrownBy(() -> older.decodeReply(newer, new TypeGraph(List.of(Messages.class), 0)))
        .hasMessageContaining("unknown fields");
  }

  record Messages(List<Field> fields, Optional<Field> first) {}

  @Test
  void protobufMessagesAreBinaryAndMustBeKnown() {
    Field known = Field.newBuilder().setName("id").setKind(Field.Kind.TYPE_BOOL).build();
    assertThat(type(Codec.protobuf(), Field.class).encode(known))
        .isEqualTo(Bytes.wrap(known.toByteArray()));
    assertCopied(Codec.protobuf(), new Messages(List.of(known), Optional.of(known)));
    assertCopied(Codec.protobuf(), known);
    assertThatThrownBy(
            () -> streamed(Codec.protobuf(), known.toBuilder().setName("\ud800").build()))
        .hasMessageContaining("surrogate");
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    for (Field newer :
        List.of(
            known.toBuilder().addOptions(Option.newBuilder().setUnknownFields(unknown)).build(),
            known.toBuilder().setKindValue(99).build())) {
      Bytes encoded = Bytes.wrap(newer.toByteArray());
      assertThatThrownBy(() -> type(Codec.protobuf(), Field.class).decode(encoded))
          .hasMessageContaining("99");
    }
    assertThatThrownBy(() -> json(Field.class)).isInstanceOf(InvalidConfigException.class);
  }

  record Blob(byte[] content) {}

  @Test
  void mapsCompareContents() {
    try (RaftClient client = RaftClient.builder("n0").network(new MemoryNetwork()).connect()) {
      ReplicatedMap<Blob, Long> map = ReplicatedMap.of(client.group("map"), Blob.class, Long.class);
      assertThatThrownBy(() -> map.put(new Blob(new byte[1]), 1L))
          .hasMessageContaining("needs equals");
    }
    @SuppressWarnings("unchecked") // A class literal has no type arguments.
    MapOperations<String, Blob> state =
        new LocalReplica(ReplicatedMap.hosting(String.class, Blob.class), 0)
            .client(MapOperations.class, Map.of("K", String.class, "V", Blob.class));
    assertThat(state.putIfAbsent("a", new Blob(new byte[1]))).isTrue();
    assertThat(state.replace("a", new Blob(new byte[2]), new Blob(new byte[3]))).isFalse();
    assertThat(state.replace("a", new Blob(new byte[1]), new Blob(new byte[3]))).isTrue();
  }
}
