package io.balsa.kv.ctl;

import io.balsa.kv.client.StoreClient;
import io.balsa.kv.ctl.client.CallFailure;
import io.balsa.kv.ctl.client.Endpoint;
import io.balsa.kv.ctl.output.CtlException;
import io.balsa.kv.ctl.output.Output;
import io.balsa.kv.maintenance.bbolt.BboltFormat;
import io.balsa.kv.maintenance.snapshot.SnapshotDownload;
import io.balsa.kv.proto.SnapshotRequest;
import io.balsa.kv.proto.SnapshotResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code balsactl snapshot save}. */
@Command(
    name = "save",
    description = "Saves a snapshot of a running member to a file.",
    footer = {
      "",
      """
      An existing file is replaced only when the new one is complete, verified and durable.""",
      "",
      """
      A file in the format 'balsa' contains the member's database files. It is faster to save and to \
      restore, but only balsactl can read it. A file in the format 'etcd' is a database of etcd, like \
      those that 'etcdctl snapshot save' creates. 'etcdutl snapshot restore' creates a cluster of etcd \
      from it, with all revisions."""
    })
final class SnapshotSaveCommand implements Callable<Integer> {
  private enum Format {
    balsa(SnapshotRequest.Format.BALSA),
    etcd(SnapshotRequest.Format.ETCD);

    private final SnapshotRequest.Format requested;

    Format(SnapshotRequest.Format requested) {
      this.requested = requested;
    }

    /** Determines the format from the first bytes of a snapshot. */
    static Format of(ByteBuffer start) {
      int magicAt = start.position() + BboltFormat.PAGE_HEADER_BYTES;
      boolean isEtcd =
          start.limit() >= magicAt + Integer.BYTES
              && start.duplicate().order(ByteOrder.LITTLE_ENDIAN).getInt(magicAt)
                  == BboltFormat.MAGIC;
      return isEtcd ? etcd : balsa;
    }
  }

  @Parameters(paramLabel = "FILE", description = "File to create.")
  private Path file = Path.of("");

  @Option(
      names = "--format",
      paramLabel = "balsa|etcd",
      description = "Format of the file (default: balsa; etcd if the endpoint runs etcd).")
  private Optional<Format> format = Optional.empty();

  @Mixin private Endpoint endpoint = new Endpoint();
  @Mixin private Output output = new Output();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    List<String> failures = new ArrayList<>();
    for (String member : endpoint.all()) {
      try {
        long bytes = save(member);
        failures.forEach(command.commandLine().getErr()::println);
        print(member, bytes);
        return BalsaCtl.SUCCESS;
      } catch (StatusRuntimeException e) {
        failures.add(member + ": " + CallFailure.describe(e.getStatus()));
      }
    }
    throw new CtlException(
        "can't save a snapshot from any endpoint: " + String.join("; ", failures));
  }

  private long save(String member) throws IOException {
    SnapshotRequest request =
        SnapshotRequest.newBuilder().setFormat(format.orElse(Format.balsa).requested).build();
    // If the download fails, closing the client ends the call, and the member deletes its snapshot.
    try (StoreClient store = endpoint.open(member);
        SnapshotDownload download = SnapshotDownload.to(file)) {
      Iterator<SnapshotResponse> chunks = store.maintenance().snapshot(request);
      ByteProgress progress = new ByteProgress(command.commandLine().getErr(), "saved");
      while (chunks.hasNext()) {
        SnapshotResponse chunk = chunks.next();
        if (download.bytes() == 0) {
          checkFormat(member, Format.of(chunk.getBlob().asReadOnlyByteBuffer()));
        }
        download.write(chunk.getBlob().asReadOnlyByteBuffer());
        progress.onProgress(download.bytes(), download.bytes() + chunk.getRemainingBytes());
      }
      download.finish();
      return download.bytes();
    }
  }

  /** etcd ignores the requested format. */
  private void checkFormat(String member, Format received) {
    if (format.isPresent() && format.get() != received) {
      throw new CtlException(
          "%s can't save a snapshot in the format '%s', but only in the format '%s'"
              .formatted(member, format.get(), received));
    }
  }

  private void print(String member, long bytes) {
    PrintWriter out = command.commandLine().getOut();
    if (output.isJson()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      fields.put("file", file.toString());
      fields.put("endpoint", member);
      fields.put("bytes", bytes);
      out.println(Output.json(fields));
    } else {
      out.println(
          "Saved a snapshot of " + member + " to " + file + " (" + Output.bytes(bytes) + ")");
    }
  }
}
