package io.balsa.kv.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
final class ArgumentOrderTest {

  @ParameterizedTest
  @CsvSource({
    "get a -w json,get a -w json",
    "-w json --hex get a --prefix,get -w json --hex a --prefix",
    "--endpoints x:1 member -w table list --hex,member list --endpoints x:1 -w table --hex",
    "endpoint --cluster health,endpoint health --cluster",
    "mem list,member list",
    "a list,a list",
    "--version,--version",
    "--hex -- get,--hex -- get"
  })
  void optionsFollowCommand(String original, String ordered) {
    assertThat(String.join(" ", ArgumentOrder.of(List.of(original.split(" "))).arguments()))
        .isEqualTo(ordered);
  }

  @Test
  void everyCommandHasTypeAndHelp() {
    for (String name : CommandIndex.NAMES) {
      Ctl help = Ctl.expectSuccess(name, "--help");
      assertThat(help.out()).as(name).contains("Usage: balsactl " + name);
    }
    Ctl all = Ctl.expectSuccess("--help");
    CommandIndex.NAMES.forEach(name -> assertThat(all.out()).contains("\n  " + name + " "));
  }
}
