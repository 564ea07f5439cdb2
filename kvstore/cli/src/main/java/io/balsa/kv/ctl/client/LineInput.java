package io.balsa.kv.ctl.client;

import io.balsa.kv.ctl.output.ByteText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads lines that may contain any bytes. Not thread-safe. */
public final class LineInput {
  private final BufferedReader lines;

  public LineInput(InputStream in) {
    lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.ISO_8859_1));
  }

  /** Returns the next line without surrounding space; empty at the end of the input. */
  public Optional<String> next() throws IOException {
    return Optional.ofNullable(lines.readLine())
        .map(line -> ByteText.decode(line.getBytes(StandardCharsets.ISO_8859_1)).strip());
  }
}
