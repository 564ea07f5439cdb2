package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.api.KvException;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.FormatOption;
import io.balsa.kv.ctl.output.TextTable;
import io.balsa.kv.etcd.EtcdSnapshot;
import io.balsa.kv.server.config.JvmHeap;
import io.balsa.kv.state.KvStateMachine;
import io.balsa.kv.state.history.HashKv;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl hashkv} shows a checksum of the keys and history in a snapshot. */
@Command(name = "hashkv", description = "Shows a checksum of the keys and history in a snapshot.")
public final class HashKvCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "Snapshot to read.")
  private Path file = Path.of("");

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "Last revision of the checksum (default: that of the snapshot).")
  private long revision;

  @Mixin private WorkDirectory workDirectory = new WorkDirectory();
  @Mixin private FormatOption output = new FormatOption();

  @Override
  public Integer call() throws IOException {
    try (EtcdSnapshot saved = EtcdSnapshot.open(file)) {
      print(workDirectory.read(file, saved, this::hash));
    }
    return 0;
  }

  private HashKv hash(Path directory) {
    try (KvStateMachine state = KvStateMachine.open(directory, JvmHeap.stateOfTool())) {
      return state.hashKv(revision);
    } catch (KvException e) {
      throw new CtlException(String.valueOf(e.getMessage()));
    }
  }

  private void print(HashKv result) {
    long hash = Integer.toUnsignedLong(result.hash());
    Map<String, Long> json = new LinkedHashMap<>();
    json.put("hash", hash);
    json.put("hashRevision", result.hashRevision());
    json.put("compactRevision", result.compactedRevision());
    List<String> row = json.values().stream().map(String::valueOf).toList();
    output
        .printer()
        .print(
            new TextTable(List.of("hash", "hash revision", "compact revision"), List.of(row)),
            text -> {
              text.value("Hash", hash);
              text.value("Hash revision", result.hashRevision());
              text.value("Compact revision", result.compactedRevision());
            },
            json);
  }
}
