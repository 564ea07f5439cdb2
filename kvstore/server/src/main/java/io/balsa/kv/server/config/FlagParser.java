package io.balsa.kv.server.config;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flag.Treatment;
import io.balsa.kv.server.config.Flags.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads flags from the environment, the command line and the configuration file. */
final class FlagParser {
  private static final String ENV_PREFIX = "ETCD_";

  private static final String CONFIG_FILE = "config-file";

  /** Removed flags that etcd ignores, except on the command line. Many templates still contain them. */
  private static final List<String> OBSOLETE =
      List.of("debug", "enable-v2", "experimental-enable-v2v3");

  private final SortedMap<String, Setting> given = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();

  static Flags parse(List<String> args, SortedMap<String, String> environment) {
    FlagParser parser = new FlagParser();
    parser.readEnvironment(environment);
    parser.readCommandLine(args);
    parser.readConfigFile("etcd".equals(environment.get("BALSA_PROGRAM"))); // Set by the launcher.
    return parser.finish();
  }

  private Flags finish() {
    OBSOLETE.forEach(this::ignoreOutsideCommandLine);
    Setting gates = given.get(FlagTable.GATES);
    if (gates != null) {
      readGates(gates);
    }
    Flags flags = new Flags(given, List.copyOf(warnings));
    given.keySet().stream().map(FlagTable::get).forEach(flag -> rejectRefused(flag, flags));
    return flags;
  }

  private void ignoreOutsideCommandLine(String name) {
    Setting setting = given.get(name);
    if (setting != null && !setting.source().isEmpty()) {
      given.remove(name);
      warnings.add(setting.source() + " has no effect: " + FlagTable.get(name).description());
    }
  }

  private void readEnvironment(SortedMap<String, String> environment) {
    environment.forEach((variable, value) -> {
      if (variable.startsWith(ENV_PREFIX)) {
        String name =
            variable.substring(ENV_PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-');
        Optional<Flag> flag =
            FlagTable.find(name).filter(found -> !FlagTable.COMMANDS.contains(found.name()));
        if (flag.isPresent()) {
          put(flag.get(), value, variable);
        } else {
          warnings.add("environment variable " + variable + " matches no flag and is ignored");
        }
      }
    });
  }

  /**
   * Parses flags like Go's {@code flag} package, which etcd uses. A flag starts with one or two hyphens. Its value
   * follows after {@code =} or, except for switches, as the next argument. If a flag is repeated, the last value wins.
   * This parser is written by hand, because parsing with a library took a tenth of the server's start time.
   */
  private void readCommandLine(List<String> args) {
    Iterator<String> rest = args.iterator();
    while (rest.hasNext()) {
      String arg = rest.next();
      if (arg.equals("grpc-proxy") || arg.equals("gateway")) {
        throw new UsageException(
            "Balsa has no " + arg + ": run that of etcd, which is a client of the members");
      }
      String text =
          arg.startsWith("--") ? arg.substring(2) : arg.substring(Math.min(1, arg.length()));
      if (!arg.startsWith("-") || text.isEmpty()) {
        throw new UsageException("'" + arg + "' isn't a flag: flags start with --, see --help");
      }
      int equals = text.indexOf('=');
      String name = equals < 0 ? text : text.substring(0, equals);
      Flag flag =
          FlagTable.find(arg.equals("-h") ? "help" : name)
              .orElseThrow(() -> new UsageException("unknown flag --" + name + "; see --help"));
      put(flag, equals < 0 ? next(flag, name, rest) : text.substring(equals + 1), "");
    }
  }

  private void readConfigFile(boolean isEtcd) {
    Setting file = given.get(CONFIG_FILE);
    if (file == null
        || file.value().isEmpty()
        || FlagTable.COMMANDS.stream().anyMatch(given::containsKey)) {
      return;
    }
    given.remove(CONFIG_FILE);
    SortedMap<String, Setting> merged =
        ProgramFeatures.neededBy(CONFIG_FILE)
            .readConfigFile(Path.of(file.value()), given, isEtcd, warnings::add);
    given.clear();
    given.putAll(merged);
    given.put(CONFIG_FILE, file);
  }

  private static String next(Flag flag, String name, Iterator<String> rest) {
    if (flag.isBoolean()) {
      return "true";
    }
    if (!rest.hasNext()) {
      throw new UsageException("--" + name + " needs a value");
    }
    return rest.next();
  }

  /** Reads a list such as {@code A=true,B=false}. */
  private void readGates(Setting gates) {
    for (String gate : gates.value().split(",")) {
      if (!gate.isBlank()) {
        int equals = gate.indexOf('=');
        String name = (equals < 0 ? gate : gate.substring(0, equals)).strip();
        if (equals < 0) {
          throw new UsageException(
              "--feature-gates must have the form NAME=true,NAME=false, not '" + gate + "'");
        }
        Flag flag =
            FlagTable.findGate(name)
                .orElseThrow(() ->
                    new UsageException(
                        "--feature-gates: unknown feature '" + name + "'; see --help"));
        put(flag, gate.substring(equals + 1).strip(), gates.source());
      }
    }
  }

  private void put(Flag flag, String value, String source) {
    given.put(flag.name(), new Setting(value, source));
  }

  /** Rejects a refused flag, unless it has its default value and therefore no effect. */
  private static void rejectRefused(Flag flag, Flags flags) {
    if (flag.treatment() == Treatment.REFUSED && !flags.isDefault(flag.name())) {
      String value = flag.isBoolean() ? "=" + flags.isOn(flag.name()) : "";
      throw flags.withSource(
          new UsageException(flag.spelling() + value + " isn't supported: " + flag.description()));
    }
  }
}
