package io.balsa.kv.kept;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import io.balsa.raft.model.Bytes;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The types that an application stores in replicated objects. Recorded data has their names and fields, so they must not change. */
sealed interface Sample {
  record Integers(byte tiny, short small, int plain, long wide, Long boxed, BigInteger huge)
      implements Sample {}

  record Fractions(float single, double plain, List<Double> doubles, List<BigDecimal> decimals)
      implements Sample {}

  record Texts(char letter, boolean isSet, List<String> texts, Map<String, String> keyed)
      implements Sample {}

  record Identifiers(UUID id, URI uri, Currency currency, Locale locale, Bytes bytes)
      implements Sample {}

  record Moments(
      List<Instant> instants,
      LocalDateTime local,
      OffsetDateTime offset,
      ZonedDateTime zoned,
      LocalTime time,
      OffsetTime offsetTime,
      Date date)
      implements Sample {}

  record Calendar(
      LocalDate day, DayOfWeek weekday, Month month, MonthDay yearly, Year year, YearMonth monthly)
      implements Sample {}

  record Spans(List<Duration> durations, Period period, ZoneId zone, ZoneOffset offset)
      implements Sample {}

  record Optionals(
      Optional<String> text,
      List<Optional<Point>> points,
      OptionalInt count,
      OptionalLong total,
      OptionalDouble mean)
      implements Sample {}

  record Sets(
      Set<String> hashed,
      Set<Long> numbers,
      Set<Point> points,
      Set<Shape> shapes,
      Set<String> linked,
      SortedSet<Integer> sorted,
      EnumSet<Size> sizes)
      implements Sample {}

  record Keys(
      Map<Integer, String> ints,
      SortedMap<Long, Size> longs,
      Map<Size, Integer> sizes,
      EnumMap<Size, String> enums,
      Map<UUID, Boolean> ids,
      Map<Instant, String> instants,
      Map<LocalDate, String> days,
      Map<Point, String> points,
      Map<Bytes, Bytes> bytes)
      implements Sample {}

  record Nested(
      Map<String, List<Map<Integer, Set<String>>>> deep, Box<List<Box<Point>>> boxes, Shape shape)
      implements Sample {}

  record Annotated(@JsonProperty("former") String renamed, Sku sku, List<Payment> payments)
      implements Sample {}

  record Classes(Customer customer, List<Size> sizes) implements Sample {}

  record Point(int y, int x) {}

  record Box<T>(T content) {}

  enum Size {
    SMALL,
    @JsonProperty("MIDDLE")
    MEDIUM,
    LARGE {
      @Override
      public String toString() {
        return "not the name";
      }
    }
  }

  sealed interface Shape {
    record Empty() implements Shape {}

    @JsonTypeName("Round")
    record Circle(Point center, double radius) implements Shape {}

    record Group(List<Shape> parts) implements Shape {}
  }

  record Sku(String code) {
    @JsonCreator
    static Sku of(String code) {
      return new Sku(code);
    }

    @JsonValue
    @Override
    public String code() {
      return code;
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Cash.class, name = "cash")
  })
  interface Payment {}

  record Card(String number) implements Payment {}

  record Cash(long cents) implements Payment {}

  /** Has a field that only its subclass stores. */
  class Person {
    protected String name = "";
  }

  /** Its fields are private, partly final, and not in alphabetical order. */
  final class Customer extends Person {
    private final long zip;
    private final byte[] photo;
    private final int[] scores;
    private final char[] initials;
    private final String[][] table;
    private final String xURL;
    private final @Nullable String absent;
    private int zero;
    private transient int cached;

    private Customer() {
      this("", 0, new byte[0]);
    }

    Customer(String name, long zip, byte[] photo) {
      this.name = name;
      this.zip = zip;
      this.photo = photo;
      this.scores = new int[] {photo.length, -name.length()};
      this.initials = name.toCharArray();
      this.table = new String[][] {{name}, {}};
      this.xURL = "/" + name;
      this.absent = null;
    }

    /** A derived value, which isn't stored. */
    public int getAge() {
      return ++cached;
    }

    private @Nullable Object[] fields() {
      return new @Nullable Object[] {name, zip, photo, scores, initials, table, xURL, absent, zero};
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Customer that && Objects.deepEquals(fields(), that.fields());
    }

    @Override
    public int hashCode() {
      return Arrays.deepHashCode(fields());
    }

    @Override
    public String toString() {
      return Arrays.deepToString(fields());
    }
  }
}
