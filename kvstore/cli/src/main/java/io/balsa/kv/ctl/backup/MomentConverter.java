package io.balsa.kv.ctl.backup;

import io.balsa.kv.backup.Moment;
import io.balsa.kv.server.config.GoDuration;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Parses a moment: a revision, a time in the format of RFC 3339, or a duration before now. */
public final class MomentConverter implements ITypeConverter<Moment> {
  @Override
  public Moment convert(String text) {
    try {
      if (text.matches("0|[1-9][0-9]*")) {
        return Moment.revision(Long.parseLong(text));
      }
      Instant time =
          text.contains(":")
              ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant()
              : Instant.now().minus(GoDuration.parse(text));
      return Moment.time(time.toEpochMilli());
    } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
      throw new TypeConversionException(
          "'"
              + text
              + "' isn't a time with a zone (2026-03-01T14:30:00Z), an age (10m) or a revision");
    }
  }
}
