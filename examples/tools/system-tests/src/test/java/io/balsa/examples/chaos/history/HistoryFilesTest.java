package io.balsa.examples.chaos.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.history.Completion.Type;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The history file format. */
final class HistoryFilesTest {
  @TempDir private Path dir;

  private static Map<String, Object> key(String name) {
    Map<String, Object> value = new LinkedHashMap<>();
    value.put("key", name);
    return value;
  }

  @Test
  void writesEventsInOrderAsEdnAndJson() throws IOException {
    Recorder recorder = new Recorder();
    Operation first = recorder.begin(0, "get", key("a\"b"), "");
    Operation second = recorder.begin(1, "txn", Arrays.asList(":get", "k", null), "");
    recorder.end(second, Type.INFO, List.of(), null, "no response");
    recorder.end(first, Type.OK, ":absent", "", "");
    HistoryFiles.write(dir, "h", recorder.operations());
    assertThat(Files.readAllLines(dir.resolve("h.edn")).stream().map(HistoryFilesTest::withoutTime))
        .containsExactly(
            "{:process 0, :type :invoke, :f :get, :value {:key \"a\\\"b\"}, :time T}",
            "{:process 1, :type :invoke, :f :txn, :value [:get \"k\" nil], :time T}",
            "{:process 1, :type :info, :f :txn, :value [], :time T, :error \"no response\"}",
            "{:process 0, :type :ok, :f :get, :value :absent, :time T}");
    assertThat(Files.readAllLines(dir.resolve("h.jsonl")).get(1))
        .startsWith(
            "{\"process\":1,\"type\":\"invoke\",\"f\":\"txn\",\"value\":[\":get\",\"k\",null],");
  }

  private static String withoutTime(String line) {
    return line.replaceAll(":time \\d+", ":time T");
  }

  @Test
  void gapIsLongestTimeWithoutSuccess() {
    Recorder recorder = new Recorder();
    recorder.phase("one");
    recorder.end(recorder.begin(0, "get", null, ""), Type.OK, null, "", "");
    recorder.end(recorder.begin(0, "get", null, ""), Type.FAIL, null, null, "no");
    recorder.phase("two");
    Recorder.Tally one = Objects.requireNonNull(recorder.tallies().get("one"));
    assertThat(one.ok()).isEqualTo(1);
    assertThat(one.fail()).isEqualTo(1);
    assertThat(one.gapNanos()).isPositive().isLessThanOrEqualTo(one.nanos());
    assertThat(recorder.tallies()).containsKey("two");
  }
}
