package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.balsa.kv.ctl.client.CsvField;
import io.balsa.kv.ctl.client.Endpoint;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** All options with a list read it as CSV, as etcdctl does. */
final class ListOptionsTest {
  private static List<String> parse(String list) {
    return Endpoint.of(List.of("--endpoints=" + list)).all();
  }

  @Test
  void quotesAreRemovedAndProtectCommas() {
    assertThat(parse("\"a\",b, \"c,d\",\"e\"\"f\"")).containsExactly("a", "b", "c,d", "e\"f");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"", "\"a", "a\"b\"", "\"a\"b", "\"a\" \"b\""})
  void misplacedQuoteIsRefused(String list) {
    assertThatThrownBy(() -> parse(list)).hasMessageContaining("misplaced quote");
  }

  @Test
  void everyListOptionReadsCsv() {
    List<OptionSpec> lists =
        CommandIndex.NAMES.stream()
            .flatMap(name -> options(new CommandLine(CommandIndex.type(name))))
            .filter(OptionSpec::isMultiValue)
            .toList();

    assertThat(lists)
        .extracting(OptionSpec::longestName)
        .contains("--endpoints", "--peer-urls", "--from-cluster");
    assertThat(lists)
        .allSatisfy(option ->
            assertThat(option.converters())
                .as(option.longestName())
                .singleElement()
                .isInstanceOf(CsvField.class));
  }

  private static Stream<OptionSpec> options(CommandLine command) {
    return Stream.concat(
        command.getCommandSpec().options().stream(),
        command.getSubcommands().values().stream().flatMap(ListOptionsTest::options));
  }
}
