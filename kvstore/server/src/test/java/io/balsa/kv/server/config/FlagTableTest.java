package io.balsa.kv.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.model.UsageException;
import io.balsa.kv.server.config.Flag.Treatment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FlagTableTest {

  @ParameterizedTest
  @CsvSource({"flags-3.7.4.txt, 130", "flags-3.4-to-3.6.txt, 30"})
  void everyFlagOfEtcdIsHonouredRefusedOrExplained(String file, int count) throws IOException {
    List<String> names =
        Files.readAllLines(Path.of("src/test/resources/etcd", file)).stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    assertThat(names).hasSizeGreaterThan(count);
    assertThat(names)
        .allMatch(name -> FlagTable.find(name).or(() -> FlagTable.findGate(name)).isPresent());
    assertThat(FlagTable.all()).noneMatch(flag -> flag.description().isBlank());
  }

  @Test
  void refusedFlagSaysWhatToDoInstead() {
    assertThatThrownBy(() -> parse("--pre-vote=false"))
        .isInstanceOf(UsageException.class)
        .hasMessageStartingWith("--pre-vote=false isn't supported: pre-vote is always on");
    assertThatThrownBy(() -> parse("--feature-gates=SetMemberLocalAddr=true"))
        .hasMessageStartingWith("--feature-gates=SetMemberLocalAddr=true isn't supported: ");
  }

  @Test
  void refusedFlagIsAcceptedWithItsDefault() {
    assertThat(parse("--pre-vote", "--proxy=off", "--enable-v2=0", "--discovery=").warnings())
        .isEmpty();
  }

  @Test
  void flagWithoutEffectIsReported() {
    Flags flags = Flags.parse(List.of("--max-wals=9", "--logger=zap", "--name=a"), new TreeMap<>());
    assertThat(flags.withoutEffect())
        .singleElement()
        .asString()
        .startsWith("--max-wals has no effect: ");
  }

  @Test
  void removedFlagInEnvironmentOnlyCausesWarning() {
    Flags flags = Flags.parse(List.of(), new TreeMap<>(Map.of("ETCD_ENABLE_V2", "true")));
    assertThat(flags.warnings()).singleElement().asString().startsWith("ETCD_ENABLE_V2 has no");
    assertThatThrownBy(() -> parse("--enable-v2")).hasMessageContaining("use the v3 API");
  }

  @Test
  void unnecessaryFlagIsAcceptedQuietly() {
    assertThat(parse("--max-wals=9", "--v2-deprecation", "gone", "--config").warnings()).isEmpty();
  }

  @Test
  void helpExplainsEveryFlag() {
    assertThat(FlagTable.all())
        .allSatisfy(flag ->
            assertThat(FlagHelp.text())
                .contains("--" + flag.name().replaceFirst("^([A-Z])", "feature-gates=$1"))
                .contains(flag.description()));
  }

  @ParameterizedTest
  @CsvSource({
    "experimental-max-learners, max-learners",
    "experimental-enable-lease-checkpoint, LeaseCheckpoint",
    "experimental-initial-corrupt-check, InitialCorruptCheck",
  })
  void formerNameRefersToSuccessor(String former, String current) {
    assertThat(FlagTable.find(former)).hasValue(FlagTable.get(current));
  }

  @Test
  void featureGateIsPartOfItsFlag() {
    assertThat(parse("--feature-gates=LeaseCheckpoint=true, FastLeaseKeepAlive=false"))
        .satisfies(flags -> assertThat(flags.isOn("LeaseCheckpoint")).isTrue())
        .satisfies(flags -> assertThat(flags.isOn("FastLeaseKeepAlive")).isFalse());
    assertThatThrownBy(() -> parse("--feature-gates=Nope=true"))
        .hasMessageContaining("unknown feature 'Nope'");
    assertThatThrownBy(() -> parse("--feature-gates=LeaseCheckpoint"))
        .hasMessageContaining("NAME=true");
    assertThatThrownBy(() -> parse("--LeaseCheckpoint")).hasMessageContaining("unknown flag");
  }

  @Test
  void errorNamesEnvironmentVariable() {
    Map<String, String> environment = Map.of("ETCD_MAX_TXN_OPS", "x", "ETCD_NAME", "a");
    Flags flags = Flags.parse(List.of(), new TreeMap<>(environment));
    assertThatThrownBy(() -> ServerConfig.of(flags))
        .hasMessage("--max-txn-ops must be a number, not 'x' (from ETCD_MAX_TXN_OPS)");
  }

  /** Checks that docs/reference/flags.md matches the flag table. {@code ./mvnw -Pfix verify} regenerates the page. */
  @Test
  void pageListsEveryFlag() throws IOException {
    Path page = Path.of("../../docs/reference/flags.md");
    String text = Files.readString(page);
    String marker = "<!-- generated from flags.txt -->\n";
    String expected = text.substring(0, text.indexOf(marker)) + marker + tables();
    if (Boolean.getBoolean("scenario.rewrite")) {
      Files.writeString(page, expected);
    } else {
      assertThat(text)
          .as("docs/reference/flags.md; rewrite it with -Dscenario.rewrite=true")
          .isEqualTo(expected);
    }
  }

  private static String tables() {
    StringBuilder text = new StringBuilder();
    String section = "";
    for (Flag flag : FlagTable.all()) {
      if (flag.isHonoured()) {
        if (!flag.section().equals(section)) {
          section = flag.section();
          text.append("\n## " + section + "\n\n| flag | default | description |\n|---|---|---|\n");
        }
        String byDefault = flag.defaultValue().isEmpty() ? "" : "`" + flag.defaultValue() + "`";
        text.append("| `" + flag.spelling() + "` | " + byDefault + " | " + flag.help() + " |\n");
      }
    }
    text.append(
        "\n## Accepted without effect\n\n| flags | why Balsa doesn't need them |\n|---|---|\n");
    appendReasons(Treatment.UNNECESSARY, text);
    text.append("\n## Refused\n\n| flags | what to do instead |\n|---|---|\n");
    appendReasons(Treatment.REFUSED, text);
    text.append("\n## Former names\n\n| former name | current name |\n|---|---|\n");
    text.append("| `--experimental-NAME` | `--NAME` |\n");
    for (String name : FlagTable.formerNames()) {
      text.append(
          "| `--%s` | `%s` |\n".formatted(name, FlagTable.find(name).orElseThrow().spelling()));
    }
    return text.toString();
  }

  private static void appendReasons(Treatment treatment, StringBuilder text) {
    FlagHelp.reasons(treatment)
        .forEach((reason, flags) ->
            text.append("| `" + flags.toString().replace(", ", "`, `") + "` | " + reason + " |\n"));
  }

  private static Flags parse(String... args) {
    return Flags.parse(List.of(args), new TreeMap<>());
  }
}
