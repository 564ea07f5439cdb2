package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * A member's settings as text, from the command line, the environment and the configuration file. A flag overrides its environment
 * variable. Immutable.
 */
public final class Flags {
  private final SortedMap<String, Setting> given;
  private final List<String> warnings;

  /** The value of a flag and, for error messages, its source, which is empty for the command line. */
  public record Setting(String value, String source) {}

  Flags(SortedMap<String, Setting> given, List<String> warnings) {
    this.given = given;
    this.warnings = warnings;
  }

  /** @throws UsageException for an unknown or refused flag, or a missing value */
  public static Flags parse(List<String> args, SortedMap<String, String> environment) {
    return FlagParser.parse(args, environment);
  }

  /** Returns the flags with these settings, without checking them. */
  public static Flags of(SortedMap<String, Setting> given) {
    return new Flags(new TreeMap<>(given), List.of());
  }

  /** Returns these flags with another default for one of them. */
  public Flags withDefault(String name, String value) {
    SortedMap<String, Setting> more = new TreeMap<>(given);
    if (given(name).isEmpty()) {
      more.put(name, new Setting(value, ""));
    }
    return new Flags(more, warnings);
  }

  /** Returns the value of a flag, or its default. */
  public String get(String name) {
    return given(name).orElseGet(() -> FlagTable.get(name).defaultValue());
  }

  /** Returns the value of a flag if it is set and not empty. */
  public Optional<String> given(String name) {
    return Optional.ofNullable(given.get(name))
        .map(Setting::value)
        .filter(value -> !value.isEmpty());
  }

  /** Returns the elements of a comma-separated value. */
  public List<String> list(String name) {
    return Arrays.stream(get(name).split(","))
        .map(String::strip)
        .filter(value -> !value.isEmpty())
        .toList();
  }

  public long number(String name, long min, long max) {
    if (FlagTable.get(name).isOwn() && get(name).matches("0[0-9_]+")) {
      throw new UsageException(
          "--%s must be a number without a leading zero, which could mean octal, not '%s'"
              .formatted(name, get(name)));
    }
    long value = parsed(name, Flags::parseNumber, "a number");
    if (value < min || value > max) {
      throw new UsageException(
          "--" + name + " must be from " + min + " to " + max + ", not " + value);
    }
    return value;
  }

  /** Like {@link #number}, for the flags in which etcd reads 0 as the default. */
  long numberOrDefault(String name, long min, long max) {
    return get(name).equals("0")
        ? Long.parseLong(FlagTable.get(name).defaultValue())
        : number(name, min, max);
  }

  /** Also accepts Go's forms {@code 10_000} and {@code 0x2710}. */
  private static long parseNumber(String text) {
    String digits = text.replace("_", "");
    return digits.startsWith("0x") ? Long.decode(digits) : Long.parseLong(digits);
  }

  public Duration duration(String name) {
    return parsed(name, GoDuration::parse, "a duration such as 300ms or 2h45m");
  }

  private <T> T parsed(String name, Function<String, T> parser, String expected) {
    String text = get(name);
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw new UsageException("--" + name + " must be " + expected + ", not '" + text + "'");
    }
  }

  /** Returns the value of a flag, which must be one of two or more words. */
  public String oneOf(String name, String... words) {
    String value = get(name);
    if (!List.of(words).contains(value)) {
      String choices = String.join(", ", words).replaceFirst(", (?=\\S+$)", " or ");
      throw new UsageException("--" + name + " must be " + choices + ", not '" + value + "'");
    }
    return value;
  }

  /** Returns whether a flag has its default value, and therefore no effect. */
  public boolean isDefault(String name) {
    Flag flag = FlagTable.get(name);
    return flag.isBoolean()
        ? isOn(name) == Boolean.parseBoolean(flag.defaultValue())
        : get(name).equals(flag.defaultValue());
  }

  /** Returns a line for the log about each flag that Balsa doesn't need, unless it has its default value. */
  public List<String> withoutEffect() {
    return given.keySet().stream()
        .map(FlagTable::get)
        .filter(flag -> flag.treatment() == Flag.Treatment.UNNECESSARY)
        .filter(flag -> !get(flag.name()).equals(flag.defaultValue()))
        .map(flag -> flag.spelling() + " has no effect: " + flag.description())
        .toList();
  }

  public boolean isOn(String name) {
    String value = get(name);
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "true", "1", "t" -> true;
      case "", "false", "0", "f" -> false;
      default ->
          throw new UsageException(
              FlagTable.get(name).spelling() + " must be true or false, not '" + value + "'");
    };
  }

  /**
   * Adds to an error message where the flags in it were set, for example in the variable {@code ETCD_NAME}. Flags on
   * the command line need no source.
   */
  public UsageException withSource(UsageException error) {
    String message = String.valueOf(error.getMessage());
    Set<String> sources = new LinkedHashSet<>();
    given.forEach((name, setting) -> {
      Pattern mention = Pattern.compile(Pattern.quote(FlagTable.get(name).spelling()) + "\\b(?!-)");
      if (!setting.source().isEmpty() && mention.matcher(message).find()) {
        sources.add(setting.source());
      }
    });
    return sources.isEmpty()
        ? error
        : new UsageException(message + " (from " + String.join(", ", sources) + ")");
  }

  /** Returns warnings about environment variables and flags that are ignored. */
  public List<String> warnings() {
    return warnings;
  }
}
