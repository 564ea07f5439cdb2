package io.balsa.kv.kept;

import io.balsa.kv.kept.Sample.Box;
import io.balsa.kv.kept.Sample.Point;
import io.balsa.kv.kept.Sample.Shape;
import io.balsa.kv.kept.Sample.Size;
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
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/** The values that the recorded objects contain. They must not change. */
final class Samples {
  static final Point POINT = new Point(2, -1);
  static final Instant INSTANT = Instant.parse("2027-01-10T02:41:12.123456789Z");
  static final UUID ID = UUID.fromString("123e4567-e89b-12d3-a456-426614174000");

  private static final Shape CIRCLE = new Shape.Circle(POINT, 0.5);
  private static final Bytes BYTES = Bytes.wrap(new byte[] {0, -1, -2, 62, 63});

  private Samples() {}

  /** Returns new values, by their names. */
  static SortedMap<String, Sample> all() {
    SortedMap<String, Sample> all = new TreeMap<>();
    addScalars(all);
    addTimes(all);
    addContainers(all);
    all.put(
        "annotated",
        new Sample.Annotated(
            "value", new Sample.Sku("A-1"), List.of(new Sample.Card("4242"), new Sample.Cash(5))));
    all.put(
        "classes",
        new Sample.Classes(
            new Sample.Customer("Ada", 10115, BYTES.toByteArray()), List.of(Size.values())));
    return all;
  }

  private static void addScalars(Map<String, Sample> all) {
    all.put(
        "integers",
        new Sample.Integers(
            Byte.MIN_VALUE, Short.MAX_VALUE, -1, Long.MAX_VALUE, 0L, BigInteger.TEN.pow(30)));
    all.put("zeros", new Sample.Integers((byte) 0, (short) 0, 0, 0, 0L, BigInteger.ZERO));
    all.put(
        "fractions",
        new Sample.Fractions(
            0.1f,
            0.1 + 0.2,
            List.of(1.0, -0.0, 1e21, 1e-7, Double.MIN_VALUE, Double.NaN, Double.NEGATIVE_INFINITY),
            Stream.of("19.90", "1E+3", "0.000", "-1E-30", "12345678901234567890.123456789")
                .map(BigDecimal::new)
                .toList()));
    String cutEmoji = "\uD83D";
    List<String> texts = List.of("", "größe €", "\"a/b\\\n\t\0\177", "😀", cutEmoji);
    all.put("texts", new Sample.Texts('ß', true, texts, Map.of("😀", "a", cutEmoji, "b", "", "c")));
    all.put(
        "identifiers",
        new Sample.Identifiers(
            ID, URI.create("urn:a:b%20c"), Currency.getInstance("EUR"), Locale.GERMANY, BYTES));
  }

  private static void addTimes(Map<String, Sample> all) {
    all.put(
        "moments",
        new Sample.Moments(
            List.of(INSTANT, Instant.EPOCH, Instant.ofEpochMilli(-1500)),
            LocalDateTime.parse("2027-01-10T02:41"),
            OffsetDateTime.parse("2027-01-10T02:41:12.100+05:30"),
            ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Berlin]"),
            LocalTime.of(23, 59),
            OffsetTime.parse("08:00:01-03:00"),
            new Date(1_800_000_000_123L)));
    all.put(
        "calendar",
        new Sample.Calendar(
            LocalDate.of(2024, 2, 29),
            DayOfWeek.SUNDAY,
            Month.MARCH,
            MonthDay.of(12, 24),
            Year.of(2027),
            YearMonth.of(2027, 1)));
    all.put(
        "spans",
        new Sample.Spans(
            List.of(Duration.ZERO, Duration.ofHours(50).plusNanos(1), Duration.ofMillis(-1500)),
            Period.of(1, 2, 3),
            ZoneId.of("America/New_York"),
            ZoneOffset.ofHours(-8)));
  }

  private static void addContainers(Map<String, Sample> all) {
    all.put(
        "present",
        new Sample.Optionals(
            Optional.of(""),
            List.of(Optional.of(POINT), Optional.empty()),
            OptionalInt.of(0),
            OptionalLong.of(7),
            OptionalDouble.of(1.5)));
    all.put(
        "absent",
        new Sample.Optionals(
            Optional.empty(),
            List.of(),
            OptionalInt.empty(),
            OptionalLong.empty(),
            OptionalDouble.empty()));
    Shape large = new Shape.Group(List.of(CIRCLE, CIRCLE, new Shape.Empty()));
    all.put(
        "sets",
        new Sample.Sets(
            new HashSet<>(List.of("pear", "Apple", "fig")),
            Set.of(9L, 10L, -1L),
            Set.of(POINT, new Point(0, 0), new Point(10, 3)),
            Set.of(CIRCLE, large, new Shape.Group(List.of(CIRCLE, CIRCLE))),
            new LinkedHashSet<>(List.of("z", "a", "m")),
            new TreeSet<>(List.of(10, 9, -1)),
            EnumSet.allOf(Size.class)));
    all.put(
        "keys",
        new Sample.Keys(
            new HashMap<>(Map.of(9, "nine", 10, "ten")),
            new TreeMap<>(Map.of(9L, Size.LARGE, 10L, Size.MEDIUM)),
            Map.of(Size.SMALL, 1, Size.MEDIUM, 2, Size.LARGE, 3),
            new EnumMap<>(Map.of(Size.LARGE, "l", Size.MEDIUM, "m")),
            Map.of(ID, true, new UUID(0, 1), false),
            Map.of(INSTANT, "now", Instant.EPOCH, "then"),
            Map.of(LocalDate.of(2024, 2, 29), "leap"),
            Map.of(POINT, "here", new Point(0, 0), "origin"),
            Map.of(BYTES, Bytes.EMPTY, Bytes.EMPTY, BYTES)));
    all.put(
        "nested",
        new Sample.Nested(
            Map.of("a", List.of(Map.of(1, Set.of("y", "x")), Map.of()), "b", List.of()),
            new Box<>(List.of(new Box<>(POINT))),
            large));
  }
}
