package io.balsa.kv.ctl.snapshot;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Client;
import io.balsa.kv.ctl.client.Program;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.ctl.output.OutputFormats;
import io.balsa.kv.ctl.output.Printer;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.balsa.kv.snapshot.SnapshotDownload;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl snapshot save} saves a snapshot of a running member to a file. */
@Command(
    name = "save",
    description = "Saves a snapshot of a running member to a file.",
    footer = {
      "",
      """
      An existing file is replaced only when the new one is complete, verified and durable.\
      """,
      "",
      """
      The file has the format of etcd's database, and contains all revisions. 'balsactl snapshot restore' \
      creates a cluster of Balsa from it, and etcd's own 'etcdutl snapshot restore' a cluster of etcd.\
      """
    })
@OutputFormats({
  Printer.Format.simple,
  Printer.Format.json,
  Printer.Format.fields,
  Printer.Format.table
})
final class SnapshotSaveCommand implements Callable<Integer> {

  @Parameters(paramLabel = "FILE", description = "File to create.")
  private Path file = Path.of("");

  @Mixin private Client client = new Client();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    List<String> failures = new ArrayList<>();
    for (String member : client.endpoints(false)) {
      try {
        Saved saved = save(member);
        failures.forEach(command.commandLine().getErr()::println);
        print(member, saved);
        return 0;
      } catch (StatusRuntimeException e) {
        failures.add(member + ": " + CallFailure.describe(e.getStatus()));
      }
    }
    throw new CtlException(
        "can't save a snapshot from any endpoint: " + String.join("; ", failures));
  }

  private record Saved(long bytes, String serverVersion) {}

  private Saved save(String member) throws IOException {

    // If the download fails, closing the client ends the call, and the member deletes its snapshot.
    try (StoreClient store = client.storeAt(member);
        SnapshotDownload download = SnapshotDownload.to(file)) {
      Iterator<SnapshotResponse> chunks =
          store.maintenance().snapshot(SnapshotRequest.getDefaultInstance());
      ByteProgress progress = new ByteProgress(command.commandLine().getErr(), "saved");
      String version = "";
      while (chunks.hasNext()) {
        SnapshotResponse chunk = chunks.next();
        if (download.bytes() == 0) {
          version = chunk.getVersion();
        }
        download.write(chunk.getBlob().asReadOnlyByteBuffer());
        progress.onProgress(download.bytes(), download.bytes() + chunk.getRemainingBytes());
      }
      download.finish();
      return new Saved(download.bytes(), version);
    }
  }

  private void print(String member, Saved saved) {
    PrintWriter out = command.commandLine().getOut();
    if (Program.of(command).isEtcdTool()) {
      out.println("Snapshot saved at " + file);
      if (!saved.serverVersion().isEmpty()) {
        out.println("Server version " + saved.serverVersion());
      }
    } else if (client.printer().format() == Printer.Format.json) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("file", file.toString());
      fields.put("endpoint", member);
      fields.put("bytes", saved.bytes());
      out.println(Output.json(fields));
    } else {
      out.println(
          "Saved a snapshot of %s to %s (%s)".formatted(member, file, Output.bytes(saved.bytes())));
    }
  }
}
