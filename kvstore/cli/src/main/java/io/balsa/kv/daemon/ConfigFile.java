package io.balsa.kv.daemon;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flag;
import io.balsa.kv.server.config.FlagTable;
import io.balsa.kv.server.config.Flags.Setting;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Reads etcd's configuration file in YAML or JSON. Most keys are the names of flags. Keys in sections such as
 * {@code client-transport-security} correspond to flags with longer names.
 */
final class ConfigFile {
  private static final int LARGEST_BYTES = 1 << 20;

  /** Helm writes large numbers with an exponent, as in 8.589934592e+09. */
  private static final String DECIMAL = "[-+]?[0-9]{1,20}([.][0-9]{0,20})?([eE][-+]?[0-9]{1,2})?";

  /** The prefix of the flags that correspond to the keys in a section. */
  private static final Map<String, String> SECTIONS =
      Map.of(
          "client-transport-security", "",
          "peer-transport-security", "peer-",
          "socket-options", "socket-",
          "discovery-config", "discovery-",
          "discovery-config.client", "discovery-",
          "discovery-config.client.secure", "discovery-",
          "discovery-config.client.auth", "discovery-");

  /** Exceptions to the rule that a flag's name consists of the section's prefix and the key. */
  private static final Map<String, String> EXCEPTIONS =
      Map.of(
          "client-transport-security.allowed-cn", "balsa-client-cert-allowed-cn",
          "client-transport-security.allowed-hostname", "client-cert-allowed-hostname",
          "peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname",
          "peer-transport-security.allowed-cn", "peer-cert-allowed-cn",
          "discovery-config.client.auth.username", "discovery-user");

  /** Keys for which etcd has no flag, and what to do instead. */
  private static final Map<String, String> REFUSED =
      Map.of(
          "clienttlsinfo",
          "use client-transport-security instead",
          "peertlsinfo",
          "use peer-transport-security instead",
          "grpc-additional-server-options",
          "it is only for Go programs that embed etcd",
          "discovery-config.client.auth.token",
          "set username and password instead",
          "discovery-config.client.secure.server-name",
          "use a host name from the registry's certificate in endpoints instead");

  /** Keys for which etcd has no flag, and which Balsa doesn't need. */
  private static final Set<String> UNNECESSARY =
      Set.of(
          // As in etcd, the certificate of a client needn't be valid for the client's address.
          "client-transport-security.skip-client-san-verification",
          // Size limits are unnecessary, because the messages of the discovery service are small.
          "discovery-config.client.max-request-bytes",
          "discovery-config.client.max-recv-bytes");

  /**
   * Matches the unknown keys that are an error: those that look like a setting of Balsa, or like a misspelled security setting,
   * which would leave a port unprotected.
   */
  private static final String SENSITIVE =
      ".*(balsa|secur|transport|cert|auth|trust|allow|tls.|.tls|crl|cipher|suites|crypt|cors|white|(ca|key).?file).*";

  /** Unknown keys that old configuration templates contain. {@code trusted-ca-file} already has their intended effect. */
  private static final String IMPLIED_BY_TRUSTED_CA =
      ".*-security[.](ca-file|peer-client-cert-auth)";

  private final Path path;
  private final Map<Flag, Setting> settings = new LinkedHashMap<>();

  private final Set<Flag> setInSection = new HashSet<>();
  private final Consumer<String> warnings;

  private ConfigFile(Path path, Consumer<String> warnings) {
    this.warnings = warnings;
    this.path = path;
  }

  /** @throws UsageException if the file can't be read, isn't valid YAML, or contains a refused key */
  static Map<Flag, Setting> read(Path path, Consumer<String> warnings) {
    ConfigFile file = new ConfigFile(path, warnings);
    Optional<Node> content = file.parse();
    if (content.isPresent() && !isNull(content.get())) {
      file.readSection("", content.get());
    }
    return file.settings;
  }

  private Optional<Node> parse() {
    try {
      if (Files.size(path) > LARGEST_BYTES) {
        throw new UsageException(
            "--config-file: " + path + " is larger than " + LARGEST_BYTES + " bytes");
      }
      LoadSettings settings = LoadSettings.builder().setLabel(path.toString()).build();
      return new Compose(settings).composeString(Files.readString(path));
    } catch (CharacterCodingException e) {
      throw new UsageException("--config-file: " + path + " isn't UTF-8 text");
    } catch (IOException e) {
      throw new UsageException("--config-file: can't read the file: " + e);
    } catch (MarkedYamlEngineException e) {
      throw error(e.getProblemMark(), "invalid YAML: " + e.getProblem());
    } catch (YamlEngineException e) {
      throw new UsageException("--config-file: " + path + ": invalid YAML: " + e.getMessage());
    }
  }

  private void readSection(String section, Node node) {
    if (!(node instanceof MappingNode mapping) || node.isRecursive()) {
      throw error(
          node.getStartMark(),
          (section.isEmpty() ? "the file" : section)
              + " must contain lines of the form 'key: value'");
    }
    for (NodeTuple entry : mapping.getValue()) {
      if (!(entry.getKeyNode() instanceof ScalarNode name)) {
        throw error(entry.getKeyNode().getStartMark(), "a key must be a name");
      }
      String word = name.getValue().toLowerCase(Locale.ROOT); // etcd ignores the case, too.
      String key = section.isEmpty() ? word : section + "." + word;
      if (word.equals("<<")) { // YAML's merge key
        readSection(section, entry.getValueNode());
      } else if (SECTIONS.containsKey(key)) {
        if (!isNull(entry.getValueNode())) {
          readSection(key, entry.getValueNode());
        }
      } else if (REFUSED.containsKey(key)) {
        rejectUnlessEmpty(key, name, entry.getValueNode());
      } else if (!UNNECESSARY.contains(key)) {
        String source = key + " in " + place(name.getStartMark());
        flag(section, word, key)
            .ifPresentOrElse(
                flag ->
                    put(flag, new Setting(text(key, flag, entry.getValueNode()), source), section),
                () -> {
                  rejectIfSensitive(key, entry, mapping);
                  warnings.accept(source + " matches no flag and is ignored");
                });
      }
    }
  }

  private void rejectIfSensitive(String unknownKey, NodeTuple entry, MappingNode section) {
    boolean isRedundant =
        unknownKey.matches(IMPLIED_BY_TRUSTED_CA)
            && section.getValue().stream().anyMatch(ConfigFile::setsTrustedCa);
    if (unknownKey.matches(SENSITIVE) && !isRedundant && !isEmpty(entry.getValueNode())) {
      throw error(
          entry.getKeyNode().getStartMark(),
          "unknown key " + unknownKey + ": correct or remove it; see --help");
    }
  }

  private static boolean setsTrustedCa(NodeTuple entry) {
    return entry.getKeyNode() instanceof ScalarNode name
        && name.getValue().equals("trusted-ca-file")
        && !isEmpty(entry.getValueNode());
  }

  private static boolean isEmpty(Node value) {
    return isNull(value) || (value instanceof ScalarNode scalar && scalar.getValue().isEmpty());
  }

  private void rejectUnlessEmpty(String key, ScalarNode name, Node value) {
    if (!isEmpty(value)) {
      throw error(name.getStartMark(), key + " isn't supported: " + REFUSED.get(key));
    }
  }

  private static Optional<Flag> flag(String section, String word, String key) {
    String flag = EXCEPTIONS.getOrDefault(key, SECTIONS.getOrDefault(section, "") + word);
    return FlagTable.find(flag).filter(found -> !FlagTable.COMMANDS.contains(found.name()));
  }

  /** As in etcd, the last value of a key wins, and nothing outside a section overrides a key in it. */
  private void put(Flag flag, Setting setting, String section) {
    if (!section.isEmpty()) {
      setInSection.add(flag);
    }
    Setting ignored =
        section.isEmpty() && setInSection.contains(flag) ? setting : settings.put(flag, setting);
    if (ignored != null) {
      warnings.accept(ignored.source() + " is ignored, because another line sets it, too");
    }
  }

  /** Returns a value in the syntax of the command line, where commas separate the elements of a list. */
  private String text(String key, Flag flag, Node value) {
    if (value instanceof SequenceNode list) {
      return list.getValue().stream()
          .map(element -> scalar(key, flag, element))
          .collect(Collectors.joining(","));
    }
    return scalar(key, flag, value);
  }

  private String scalar(String key, Flag flag, Node node) {
    if (isNull(node)) {
      return "";
    }
    if (!(node instanceof ScalarNode scalar)) {
      throw error(node.getStartMark(), key + " must be a single value or a list");
    }
    String text = scalar.getValue();
    if (scalar.getScalarStyle() != ScalarStyle.PLAIN) {
      return text;
    }
    if (flag.isBoolean()) {
      return switch (text.toLowerCase(Locale.ROOT)) { // YAML 1.1, which etcd reads.
        case "y", "yes", "on" -> "true";
        case "n", "no", "off" -> "false";
        default -> text;
      };
    }
    if (flag.isOwn() && (flag.isDuration() || text.startsWith("0"))) {
      return text; // As on the command line, a missing unit and a leading zero are refused.
    }
    if ((flag.isNumber() || flag.isDuration()) && text.matches(DECIMAL)) {
      text = new BigDecimal(text).stripTrailingZeros().toPlainString();
    }
    // In a file, etcd reads durations as numbers of nanoseconds.
    return flag.isDuration() && text.matches("[1-9][0-9]*") ? text + "ns" : text;
  }

  private static boolean isNull(Node node) {
    return Tag.NULL.equals(node.getTag())
        || (node instanceof ScalarNode scalar
            && scalar.isPlain()
            && scalar.getValue().matches("~|Null|NULL"));
  }

  private UsageException error(Optional<Mark> mark, String problem) {
    return new UsageException("--config-file: " + place(mark) + ": " + problem);
  }

  private String place(Optional<Mark> mark) {
    return mark.map(start -> "line " + (start.getLine() + 1) + " of ").orElse("") + path;
  }
}
