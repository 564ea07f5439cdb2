package io.balsa.examples.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.balsa.examples.chaos.fault.Fault;
import io.balsa.examples.chaos.fault.Faults;
import io.balsa.examples.chaos.limits.LimitsPlan;
import io.balsa.kv.model.KvFailpoint;
import io.balsa.kv.testkit.process.Trees;
import io.balsa.raft.failpoint.Failpoint;
import io.balsa.raft.failpoint.library.RaftFailpoint;
import io.balsa.raft.storage.rocksdb.log.RocksFailpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** docs/internals/chaos.md documents all options of {@code examples/tools/run chaos}. */
final class ChaosPageTest {

  private static String page() throws IOException {
    return Files.readString(Trees.repository().resolve("docs/internals/chaos.md"));
  }

  @Test
  void documentsEveryFailpoint() throws IOException {
    List<String> rows =
        Stream.<Failpoint[]>of(
                RaftFailpoint.values(), RocksFailpoint.values(), KvFailpoint.values())
            .flatMap(Stream::of)
            .map(point -> "| `" + point.name() + "` | " + point.meaning() + " |")
            .toList();
    assertThat(rows).hasSizeGreaterThanOrEqualTo(30).doesNotHaveDuplicates();
    assertThat(page()).contains(rows);
  }

  @Test
  void documentsEveryKindOfFault() throws IOException {
    List<String> names =
        Faults.all().stream().map(Fault::name).map(name -> "`" + name + "`").toList();
    assertThat(names).doesNotHaveDuplicates();
    assertThat(page()).contains(names);
    assertThat(page())
        .contains(
            LimitsPlan.faultMeanings().keySet().stream().map(name -> "`" + name + "`").toList());
  }

  @Test
  void documentsEveryWorkload() throws IOException {
    for (WorkloadKind workload : WorkloadKind.values()) {
      assertThat(page()).contains(workload.name().toLowerCase(java.util.Locale.ROOT));
    }
  }
}
