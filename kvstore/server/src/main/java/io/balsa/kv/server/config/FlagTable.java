package io.balsa.kv.server.config;

import io.balsa.kv.server.config.Flag.Kind;
import io.balsa.kv.server.config.Flag.Treatment;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** All flags of Balsa and etcd 3.7, and those that etcd removed, from the resource {@code flags.txt}. Immutable. */
public final class FlagTable {
  /** Flags that can't be set in the environment. Many container images set ETCD_VERSION for other purposes. */
  public static final Set<String> COMMANDS = Set.of("version", "help");

  static final String GATES = "feature-gates";

  private static final String EXPERIMENTAL = "experimental-";
  private static final String SHARED = " shared";
  private static final String RENAMED = " => ";

  private static final Map<String, Flag> FLAGS = new LinkedHashMap<>();

  /** Maps the former names of flags to their current names. */
  private static final Map<String, String> SUCCESSORS = new LinkedHashMap<>();

  static {
    load();
  }

  private FlagTable() {}

  public static Collection<Flag> all() {
    return FLAGS.values();
  }

  /** @throws NullPointerException if there is no such flag or gate */
  public static Flag get(String name) {
    return Objects.requireNonNull(FLAGS.get(name), name);
  }

  /** Finds a flag by its current or a former name, which may have the prefix {@code experimental-}. */
  public static Optional<Flag> find(String name) {
    Flag successor = FLAGS.get(SUCCESSORS.getOrDefault(name, ""));
    if (successor != null) {
      return Optional.of(successor);
    }
    Optional<Flag> flag = Optional.ofNullable(FLAGS.get(name)).filter(found -> !found.isGate());
    return flag.isEmpty() && name.startsWith(EXPERIMENTAL)
        ? find(name.substring(EXPERIMENTAL.length()))
        : flag;
  }

  static Set<String> formerNames() {
    return SUCCESSORS.keySet();
  }

  static Optional<Flag> findGate(String name) {
    return Optional.ofNullable(FLAGS.get(name)).filter(Flag::isGate);
  }

  private static void load() {
    try (InputStream resource =
            Objects.requireNonNull(FlagTable.class.getResourceAsStream("flags.txt"));
        BufferedReader lines =
            new BufferedReader(new InputStreamReader(resource, StandardCharsets.UTF_8))) {
      String section = "";
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.startsWith("# ")) {
          section = line.substring(2);
        } else if (line.contains(RENAMED) && !line.startsWith("#:")) {
          int arrow = line.indexOf(RENAMED);
          SUCCESSORS.put(line.substring(0, arrow), line.substring(arrow + RENAMED.length()));
        } else if (!line.startsWith("#:")) {
          Flag flag = parse(section, line);
          FLAGS.put(flag.name(), flag);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("can't read flags.txt", e);
    }
  }

  private static Flag parse(String section, String line) {
    String[] cells = line.split("\\|", 4);
    String[] state = cells[2].replace(SHARED, "").toUpperCase(Locale.ROOT).split(" ", 2);
    return new Flag(
        section,
        cells[0],
        cells[1],
        Treatment.valueOf(state[0]),
        state.length == 1 ? Kind.TEXT : Kind.valueOf(state[1]),
        cells[2].endsWith(SHARED),
        cells[3]);
  }
}
