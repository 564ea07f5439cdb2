package io.balsa.raft.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import io.balsa.raft.model.Bytes;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.Month;
import java.time.Year;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pins the stored form and the digest of values on which versions of Jackson disagree. The expectations are the output of the first
 * release, so they must never change.
 */
final class JsonFormatTest {
  record Stored(Object value, String json, long digest) {}

  enum Color {
    RED,
    BLUE;

    @Override
    public String toString() {
      return "a color";
    }
  }

  sealed interface Shape {}

  @JsonTypeName("box")
  record Square(int side) implements Shape {}

  record Times(
      Instant at, Duration length, ZonedDateTime local, Date date, Year year, Month month) {}

  record Texts(
      String text,
      Map<String, Character> byText,
      List<Locale> locales,
      Map<Locale, Integer> byLocale) {}

  record Numbers(Set<BigDecimal> prices, List<Double> special, int zero, Bytes bytes) {}

  record Choices(
      Color color, Map<Color, Integer> byColor, Optional<Shape> shape, Optional<String> none) {}

  static final class Name {
    @JsonValue final String text;

    private Name(String text) {
      this.text = text;
    }
  }

  static final class Page {
    final int visits;
    final Name author;
    private final String url;

    private Page() {
      this(0, "", "");
    }

    Page(int visits, String author, String url) {
      this.visits = visits;
      this.author = new Name(author);
      this.url = url;
    }

    @JsonProperty("link")
    String getURL() {
      return url;
    }
  }

  record Chain(@Nullable Chain next) {}

  static Stream<Stored> storedFormStaysTheSame() {
    Map<Color, Integer> blueFirst = new LinkedHashMap<>();
    blueFirst.put(Color.BLUE, 1);
    blueFirst.put(Color.RED, 2);
    return Stream.of(
        new Stored(
            new Times(
                Instant.ofEpochSecond(1, 5),
                Duration.ofMillis(1500),
                ZonedDateTime.parse("2020-10-25T02:30+01:00[Europe/Berlin]"),
                Date.from(Instant.EPOCH),
                Year.of(2020),
                Month.MAY),
            """
            {"at":"1970-01-01T00:00:01.000000005Z","length":"PT1.5S","local":"2020-10-25T02:30:00+01:00[Europe/Berlin]","date":"1970-01-01T00:00:00.000+00:00","year":"2020","month":"MAY"}\
            """,
            4158524504189493698L),
        new Stored(
            new Texts(
                "a/ä😀",
                Map.of("\ud800", 'x'),
                Stream.of("und", "en-US", "zh-Hant-TW", "de-u-co-phonebk")
                    .map(Locale::forLanguageTag)
                    .toList(),
                Map.of(Locale.of("ja", "JP", "JP"), 1)),
            """
            {"text":"a/ä\\uD83D\\uDE00","byText":{"\\uD800":"x"},"locales":["","en_US","zh_TW_#Hant","de__#u-co-phonebk"],"byLocale":{"ja_JP_JP_#u-ca-japanese":1}}\
            """,
            -8780903565225003697L),
        new Stored(
            new Numbers(
                Set.of(new BigDecimal("1.50"), new BigDecimal("1E+3")),
                List.of(-0.0, Double.NaN, 2e23),
                0,
                Bytes.utf8("?>?")),
            """
            {"prices":[1.50,1E+3],"special":[-0.0,"NaN",2.0E23],"bytes":"Pz4/"}\
            """,
            -1518742490620039982L),
        new Stored(
            new Choices(Color.RED, blueFirst, Optional.of(new Square(2)), Optional.empty()),
            """
            {"color":"RED","byColor":{"BLUE":1,"RED":2},"shape":{"Square":{"side":2}}}\
            """,
            4043733511912329642L),
        new Stored(
            new Page(3, "ann", "u"),
            """
            {"visits":3,"author":"ann","link":"u"}\
            """,
            5172704438237970978L));
  }

  @ParameterizedTest
  @MethodSource
  void storedFormStaysTheSame(Stored stored) {
    for (Codec codec : List.of(Codec.json(), Codec.protobuf())) {
      ValueType type = new ValueType.Factory(codec, Map.of()).of(stored.value().getClass(), "it");
      Object read = type.decode(Bytes.utf8(stored.json()));

      assertThat(type.encode(stored.value()).toUtf8()).isEqualTo(stored.json());
      assertThat(Values.STATE.difference(stored.value(), read)).isEmpty();
      assertThat(type.digest(read, 0)).isEqualTo(stored.digest());
    }
  }

  @Test
  void stateMayBeDeeperThanJacksonsDefaultLimit() throws IOException {
    Bytes deep = Bytes.utf8("{\"next\":".repeat(510) + "{}" + "}".repeat(510));
    Object read = Codec.json().decode(deep, Chain.class);
    assertThat(Codec.json().encode(read, Chain.class)).isEqualTo(deep);
  }

  @Test
  void failureIsTheExceptionThatACodecDeclares() {
    assertThatThrownBy(() -> Codec.json().decode(Bytes.utf8("{\"new\":1}"), Chain.class))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> Codec.json().check(Runnable.class)).isInstanceOf(IOException.class);
  }
}
